package io.actd.requests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.operation.AuthInfo;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The core's part in the tokens of an outside issuer. A token here is {@code USER.ROLE.}, and is always genuine. */
class ExternalUsersTest extends ProcessorFixture {
    @BeforeEach
    void trustEveryToken() {
        externalTokens = new ExternalTokens() {
            @Override
            public Accepted cached(String token) {
                var parts = token.split("\\.", -1);
                return Accepted.of(token, "issuer", parts[0], List.of(parts[1]), Long.MAX_VALUE);
            }

            @Override
            public CompletionStage<Verdict> verify(String token, Executor pool) {
                return CompletableFuture.completedFuture(cached(token));
            }
        };
    }

    private CompletableFuture<Message> putWith(String token) {
        var request = new Request(put("k"));
        request.token = token;
        return request.send();
    }

    @Test
    void acceptedToken_showsItsIssuerToListeners() {
        start();
        enableAuth();

        putWith("ann.writer.").join();
        assertEquals("issuer", begun.getLast().tokenIssuer());
        assertEquals("ann", begun.getLast().userName());

        putWith("root").join();
        assertNull(begun.getLast().tokenIssuer());
    }

    @Test
    void storeHasAUserOfTheSameName_tokenIsRefused() {
        start();
        enableAuth();

        assertFails(EtcdError.EXTERNAL_USER_CONFLICT, putWith("root.writer."));
        assertNull(begun.getLast().tokenIssuer());
    }

    @Test
    void clusterOfTheLastRelease_getsNoEntryWithExternalRoles() {
        start(config -> config.serverVersion(ServerVersion.OLDEST_PEER.toString()));
        enableAuth();

        assertFails(EtcdError.EXTERNAL_USERS_NOT_CAPABLE, putWith("ann.writer."));

        var ann = new AuthInfo("ann", member.state().auth().revision(), List.of("writer"));
        var payload = CommandPayload.of(InternalRaftRequest.newBuilder()
                .setHeader(ann.toHeader().setID(member.nextRequestId()))
                .setPut(put("k"))
                .build());
        var outcome = new CompletableFuture<Outcome>();
        member.propose(payload, outcome::complete);
        assertEquals(Feature.EXTERNAL_USERS, payload.feature());
        assertEquals(Outcome.failure(EtcdError.NOT_CAPABLE), outcome.join());
        putWith("root").join();
    }
}
