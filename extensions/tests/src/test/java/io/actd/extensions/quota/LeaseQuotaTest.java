package io.actd.extensions.quota;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.grantCommand;
import static io.actd.statemachine.StateMachineFixture.revokeCommand;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.RoleQuota;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.raft.Entry;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachineFixture;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leases of tenants. */
class LeaseQuotaTest {
    private final StateMachineFixture machine = new StateMachineFixture(new QuotaExtension());
    private long leases = 1000;

    @BeforeEach
    void addUsers() {
        machine.apply(command()
                .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(ServerVersion.CURRENT.toString())));
        for (var name : List.of("root", "ann", "bob")) {
            machine.apply(command()
                    .setAuthUserAdd(AuthUserAddRequest.newBuilder()
                            .setName(name)
                            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))));
            machine.apply(
                    command().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)));
            grantRole(name, name);
            var keys = Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setKey(bytes(name + "/"))
                    .setRangeEnd(bytes(name + "0"));
            machine.apply(command()
                    .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(name)
                            .setPerm(keys)));
        }
        assertTrue(succeeds("root", command().setAuthEnable(AuthEnableRequest.getDefaultInstance())));
    }

    @AfterEach
    void close() {
        machine.close();
    }

    private boolean succeeds(String user, InternalRaftRequest.Builder command) {
        command.getHeaderBuilder()
                .setID(1)
                .setUsername(user)
                .setAuthRevision(machine.state().auth().revision());
        var outcome = machine.apply(Entry.Type.NORMAL, CommandPayload.of(command.build()))
                .outcome();
        if (outcome instanceof Outcome.Failure failure) assertEquals(EtcdError.QUOTA_EXCEEDED, failure.error());
        return outcome instanceof Outcome.Success;
    }

    private void grantRole(String user, String role) {
        succeeds(
                "root",
                command()
                        .setAuthUserGrantRole(AuthUserGrantRoleRequest.newBuilder()
                                .setUser(user)
                                .setRole(role)));
    }

    private void limitRole(String role, long maxLeases) {
        succeeds(
                "root",
                command()
                        .setQuotaSet(QuotaSetRequest.newBuilder()
                                .setRoleQuota(
                                        RoleQuota.newBuilder().setRole(role).setMaxLeases(maxLeases))));
    }

    /** Returns how many of the grants succeed. */
    private long grant(String user, int count) {
        return IntStream.range(0, count)
                .filter(i -> succeeds(user, grantCommand(++leases, 60)))
                .count();
    }

    private boolean putWithTtl(String key) {
        return succeeds(
                "ann",
                command()
                        .setPut(put(key, ""))
                        .setPutOptions(PutOptions.newBuilder().setTtlSeconds(60).setLeaseId(++leases)));
    }

    @Test
    void prefixQuota_limitsTheLeasesOfItsUsersAlsoAfterARestart() {
        succeeds(
                "root",
                command()
                        .setQuotaSet(QuotaSetRequest.newBuilder()
                                .setQuota(Quota.newBuilder()
                                        .setPrefix(bytes("ann/"))
                                        .setMaxKeys(10))));

        assertEquals(1010, grant("ann", 1020));
        assertEquals(1020, grant("bob", 1020));
        machine.reopen();
        succeeds("root", revokeCommand(1001));
        assertEquals(1, grant("ann", 5));
        limitRole("ann", 1012);
        assertEquals(2, grant("ann", 5));
    }

    @Test
    void severalRoles_lowestLimitAppliesToEachUserExceptRoot() {
        limitRole("ann", 2);
        limitRole("bob", 4);
        machine.reopen();
        assertEquals(1, grant("bob", 1));
        grantRole("bob", "ann");
        grantRole("root", "ann");

        assertEquals(List.of(2L, 1L, 5L), List.of(grant("ann", 5), grant("bob", 5), grant("root", 5)));
    }

    @Test
    void putWithTtlAtTheLimit_mayOnlyReplaceALease() {
        limitRole("ann", 1);

        assertTrue(putWithTtl("ann/a"));
        assertTrue(putWithTtl("ann/a"));
        assertFalse(putWithTtl("ann/b"));
        succeeds("ann", command().setPut(put("ann/b", "").setLease(leases - 1)));
        assertFalse(putWithTtl("ann/a"), "the old lease would keep a key");
    }
}
