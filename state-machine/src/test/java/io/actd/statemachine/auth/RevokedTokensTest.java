package io.actd.statemachine.auth;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.StateMachineFixture.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Empty;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.TokenRevokeRequest;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.StateMachineFixture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RevokedTokensTest {
    private static final long EXPIRY_MILLIS = 5000;

    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture();

    private ApplyResult revoke(String user, String token, long nowMillis) {
        return machine.apply(command()
                .setTokenRevoke(TokenRevokeRequest.newBuilder()
                        .setJwtId(RevokedTokens.id(user, token))
                        .setExpiresUnixMillis(nowMillis + EXPIRY_MILLIS)
                        .setNowUnixMillis(nowMillis)));
    }

    private boolean isRevoked(String user, String token) {
        return RevokedTokens.of(machine.state().current()).contains(user, token);
    }

    @Test
    void revokedToken_isKnownWithAnySignatureAfterAReopening() {
        ok(Empty.class, revoke("ann", "head.claims.signature", 0));
        machine.flush();
        machine.reopen();
        assertTrue(isRevoked("ann", "head.claims.other"));
        assertFalse(isRevoked("ann", "head.other.signature"));
    }

    @Test
    void userAtTheLimit_blocksNoOtherUserAndGetsRoomAfterTheExpiry() {
        for (int i = 0; i < RevokedTokens.MAX_PER_USER; i++) ok(Empty.class, revoke("ann", i + ".s", 0));
        long lastKept = EXPIRY_MILLIS + RevokedTokens.MARGIN.toMillis();
        assertEquals(EtcdError.TOO_MANY_REQUESTS, errorOf(revoke("ann", "new.s", lastKept)));
        ok(Empty.class, revoke("bob", "new.s", lastKept));
        assertTrue(isRevoked("ann", "0.s"));

        ok(Empty.class, revoke("ann", "new.s", lastKept + 1));
        machine.flush();
        machine.reopen();
        assertFalse(isRevoked("ann", "0.s"));
    }
}
