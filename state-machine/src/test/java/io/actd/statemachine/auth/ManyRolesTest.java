package io.actd.statemachine.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import io.actd.statemachine.operation.AuthInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A user whose roles each permit one of many adjacent ranges. Searching each role in each step would take an hour. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ManyRolesTest {
    private static final int ROLES = 10_000;
    private static final AuthInfo CALLER = new AuthInfo("u", 1);
    private static final AuthState AUTH = userWithAllRoles();
    private static final KeyRange ALL_RANGES = KeyRange.of(key(0), key(ROLES));

    private static ByteString key(int number) {
        return copyFromUtf8(Integer.toString(1_000_000 + number));
    }

    private static AuthState userWithAllRoles() {
        var auth = AuthState.EMPTY;
        var user = User.newBuilder();
        for (int i = 0; i < ROLES; i++) {
            var permission = Permission.newBuilder().setKey(key(i)).setRangeEnd(key(i + 1));
            auth = auth.withRole(
                    "r" + i, Role.newBuilder().addKeyPermission(permission).build());
            user.addRoles("r" + i);
        }
        return auth.withUser("u", user.build()).at(true, 1);
    }

    @Test
    void manyChecksOfARangeAcrossAllRoles_pass() {
        for (int i = 0; i < 100_000; i++) assertNull(AUTH.checkRange(CALLER, Permission.Type.READ, ALL_RANGES));
    }

    @Test
    void otherAccessOrRevokedRole_isDeniedAfterAPermittedCheck() {
        assertNull(AUTH.checkRange(CALLER, Permission.Type.READ, ALL_RANGES));
        assertEquals(EtcdError.PERMISSION_DENIED, AUTH.checkRange(CALLER, Permission.Type.WRITE, ALL_RANGES));
        assertEquals(
                EtcdError.PERMISSION_DENIED,
                AUTH.withRole("r77", null).checkRange(CALLER, Permission.Type.READ, ALL_RANGES));
    }
}
