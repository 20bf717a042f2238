package io.actd.statemachine.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.StateMachineFixture.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.raft.Entry;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Permissions.Right;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a role comes to carry a right, and how it does not. The cluster begins without the feature. */
class RightRolesTest {
    private static final String COMPACT = "actd:compact";

    private final StateMachineFixture machine = new StateMachineFixture();

    @BeforeEach
    void addUsers() {
        copy(List.of());
    }

    @AfterEach
    void close() {
        machine.close();
    }

    /** Replaces the users and roles as a standby does. Ann has no role. */
    private void copy(List<Role> roles, String... rolesOfBob) {
        var users = List.of(user("root", "root"), user("ann"), user("bob", rolesOfBob));
        machine.state().current().table(AuthTable.class).replace(true, 1, users, roles);
    }

    private static User user(String name, String... roles) {
        return User.newBuilder()
                .setName(copyFromUtf8(name))
                .addAllRoles(List.of(roles))
                .build();
    }

    private void upgrade() {
        var version = ClusterVersionSetRequest.newBuilder().setVer(ServerVersion.CURRENT.toString());
        machine.apply(command().setClusterVersionSet(version));
    }

    private ApplyResult applyAs(String user, InternalRaftRequest.Builder command) {
        command.getHeaderBuilder()
                .setID(machine.state().appliedIndex() + 1)
                .setUsername(user)
                .setAuthRevision(machine.state().auth().revision());
        return machine.apply(Entry.Type.NORMAL, CommandPayload.of(command.build()));
    }

    private ApplyResult grant(String user, String role) {
        var request = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role);
        return applyAs("root", command().setAuthUserGrantRole(request));
    }

    private void addRole(String name) {
        applyAs("root", command().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)));
    }

    private ApplyResult compactAs(String user) {
        return applyAs(
                user, command().setCompaction(CompactionRequest.newBuilder().setRevision(1)));
    }

    private List<Right> rightsOf(String user) {
        return rightsOf(new AuthInfo(user, 1));
    }

    private List<Right> rightsOf(AuthInfo caller) {
        var state = machine.state();
        var checks = new AuthChecks(state.auth(), () -> caller, state.leases(), state.members(), AuthChecks.Mode.FULL);
        return Arrays.stream(Right.values()).filter(checks::has).toList();
    }

    @ParameterizedTest
    @EnumSource
    void grantedRole_givesOnlyItsRightAlsoAfterARestart(Right right) {
        upgrade();
        grant("ann", right.roleName());
        machine.flush();
        machine.reopen();
        assertEquals(List.of(right), rightsOf("ann"));
        assertEquals(List.of(), rightsOf("bob"));
        assertEquals(List.of(Right.values()), rightsOf("root"));
    }

    @Test
    void revokedRole_compactionIsDeniedWhenItIsApplied() {
        upgrade();
        grant("ann", COMPACT);
        grant("bob", COMPACT);
        var revoke = AuthUserRevokeRoleRequest.newBuilder().setName("ann").setRole(COMPACT);
        applyAs("root", command().setAuthUserRevokeRole(revoke));
        assertEquals(EtcdError.PERMISSION_DENIED, errorOf(compactAs("ann")));
        ok(CompactionResponse.class, compactAs("bob"));
    }

    @Test
    void grantInAnEarlierLog_failsAsItDidThen() {
        assertEquals(EtcdError.ROLE_NOT_FOUND, errorOf(grant("ann", COMPACT)));
        upgrade();
        assertEquals(List.of(), rightsOf("ann"));
    }

    @Test
    void nameOfARight_isProposedOnlyWhenAllMembersHaveTheFeature() {
        var add = AuthRoleAddRequest.newBuilder().setName(COMPACT);
        var grant = AuthUserGrantRoleRequest.newBuilder().setRole(COMPACT);
        assertEquals(Feature.RIGHTS, new RoleCommands.Add(add.build()).policy().feature());
        assertEquals(
                Feature.RIGHTS,
                new UserCommands.GrantRole(grant.build()).policy().feature());
        assertEquals(
                Feature.ETCD,
                new UserCommands.GrantRole(grant.setRole("actd:other").build())
                        .policy()
                        .feature());
    }

    @Test
    void earlierRoleOfThatName_staysOrdinaryUntilItIsDeleted() {
        addRole(COMPACT);
        grant("ann", COMPACT);
        upgrade();
        grant("bob", COMPACT);
        var permission = Permission.newBuilder().setKey(copyFromUtf8(COMPACT));
        var request =
                AuthRoleGrantPermissionRequest.newBuilder().setName(COMPACT).setPerm(permission);
        applyAs("root", command().setAuthRoleGrantPermission(request));
        assertEquals(List.of(), rightsOf("ann"));
        assertEquals(List.of(), rightsOf("bob"));

        var delete = AuthRoleDeleteRequest.newBuilder().setRole(COMPACT);
        applyAs("root", command().setAuthRoleDelete(delete));
        grant("bob", COMPACT);
        assertEquals(List.of(), rightsOf("ann"));
        assertEquals(List.of(Right.COMPACT), rightsOf("bob"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void importedUserNamesAMissingRole_getsNoRightWhenItIsCreated(boolean isAddedFirst) {
        copy(List.of(), COMPACT);
        upgrade();
        assertEquals(List.of(), rightsOf("bob"));
        if (isAddedFirst) addRole(COMPACT);
        grant("ann", COMPACT);
        assertEquals(List.of(Right.COMPACT), rightsOf("ann"));
        assertEquals(List.of(), rightsOf("bob"));
    }

    @Test
    void rightCopiedToAHalfUpgradedStandby_countsOnlyAfterTheUpgrade() {
        var role = Role.newBuilder().setName(copyFromUtf8(COMPACT)).setRight("compact");
        copy(List.of(role.build()), COMPACT);
        assertEquals(EtcdError.PERMISSION_DENIED, errorOf(compactAs("bob")));
        upgrade();
        ok(CompactionResponse.class, compactAs("bob"));
    }

    @Test
    void rolesFromAnIssuer_countInsteadOfThoseOfAStoredUser() {
        upgrade();
        var monitor = new AuthInfo("ann", 1, List.of("actd:monitor"));
        assertTrue(rightsOf(monitor).isEmpty());
        addRole("actd:monitor");
        grant("ann", COMPACT);
        assertEquals(List.of(Right.MONITOR), rightsOf(monitor));
        assertFalse(rightsOf("ann").contains(Right.MONITOR));
    }
}
