package io.actd.statemachine.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.operation.AuthInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A caller needs the permission for every key of a lease. The applier checks that for each put with the lease. */
class AuthChecksTest {
    private static final long LEASE = 7;

    private final StateMachineFixture machine = new StateMachineFixture();
    private final AuthState auth = AuthState.EMPTY
            .withRole(
                    "r",
                    Role.newBuilder()
                            .addKeyPermission(permission(Permission.Type.READ, "a", "z"))
                            .addKeyPermission(permission(Permission.Type.WRITE, "b", "c"))
                            .addKeyPermission(permission(Permission.Type.WRITE, "d", ""))
                            .addKeyPermission(permission(Permission.Type.WRITE, "f", "\0"))
                            .build())
            .withUser("u", User.newBuilder().addRoles("r").build())
            .at(true, 1);

    /** Each check of a key asks for the caller. */
    private int checks;

    private final AuthChecks caller = new AuthChecks(
            auth,
            () -> {
                checks++;
                return new AuthInfo("u", 1);
            },
            machine.state().leases(),
            machine.state().members(),
            AuthChecks.Mode.FULL);

    private static Permission.Builder permission(Permission.Type type, String key, String end) {
        return Permission.newBuilder()
                .setPermType(type)
                .setKey(copyFromUtf8(key))
                .setRangeEnd(copyFromUtf8(end));
    }

    private void attach(String key) {
        machine.put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).setLease(LEASE));
    }

    @BeforeEach
    void attachPermittedKeys() {
        machine.grant(LEASE, 60);
        attach("d");
        for (int i = 0; i < 100; i++) {
            attach("b" + i);
            attach("f" + i);
        }
    }

    @AfterEach
    void close() {
        machine.close();
    }

    @Test
    void leaseWithManyKeys_onlyOneOfEachPermittedRangeIsChecked() {
        caller.requireLeaseWrite(LEASE);
        assertTrue(checks < 20, () -> checks + " checks");
    }

    @Test
    void txnWithManyPutsOfOneLease_checksTheLeaseOnce() {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < 100; i++) {
            var put = txn.addSuccessBuilder().getRequestTxnBuilder().addFailureBuilder();
            put.getRequestPutBuilder().setKey(copyFromUtf8("b" + i)).setLease(LEASE);
        }
        new Txn(txn.build()).authorize(caller, machine.state().current());
        assertTrue(checks > 100 && checks < 120, () -> checks + " checks");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "c", "d\0", "e"})
    void oneKeyBesideThePermittedRanges_isDenied(String key) {
        attach(key);
        caller.requireLeaseRead(LEASE);
        assertEquals(
                EtcdError.PERMISSION_DENIED,
                assertThrows(RequestException.class, () -> caller.requireLeaseWrite(LEASE))
                        .error());
    }
}
