package io.actd.statemachine;

import com.google.common.base.CaseFormat;
import com.google.common.collect.Maps;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.statemachine.alarm.AlarmChange;
import io.actd.statemachine.auth.AuthCommand;
import io.actd.statemachine.auth.RoleCommands;
import io.actd.statemachine.auth.TokenAdd;
import io.actd.statemachine.auth.TokenRevoke;
import io.actd.statemachine.auth.UserCommands;
import io.actd.statemachine.cluster.ClusterCommands;
import io.actd.statemachine.kv.Compact;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.kv.Put;
import io.actd.statemachine.kv.RevisionJump;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.lease.CheckpointLeases;
import io.actd.statemachine.lease.LeaseGrant;
import io.actd.statemachine.lease.LeaseRevoke;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decodes the command of a log entry (spec FM-38). */
public final class Commands {
    private static final Map<InternalRaftRequest.CommandCase, String> NAMES = Maps.immutableEnumMap(Maps.toMap(
            List.of(InternalRaftRequest.CommandCase.values()),
            type -> CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, type.name())));

    /** A read that etcd has put into its log. No client of actd waits for its response. */
    private record LoggedRead(InternalRaftRequest request) implements Command.Internal {

        @Override
        public Effect evaluate(State state, Permissions caller) {
            return () -> Result.of(RangeResponse.newBuilder());
        }
    }

    /** The fields of an entry, other than its command, on which the core acts. */
    private static final Set<Integer> CORE_FIELDS = Set.of(
            InternalRaftRequest.ID_FIELD_NUMBER,
            InternalRaftRequest.HEADER_FIELD_NUMBER,
            InternalRaftRequest.LEASE_GRANT_IDS_FIELD_NUMBER,
            InternalRaftRequest.UNIX_MILLIS_FIELD_NUMBER,
            InternalRaftRequest.CLIENT_HASH_FIELD_NUMBER,
            InternalRaftRequest.NOSPACE_EXEMPT_FIELD_NUMBER,
            InternalRaftRequest.EXEMPTION_FIELD_NUMBER,
            InternalRaftRequest.PUT_OPTIONS_FIELD_NUMBER);

    private Commands() {}

    /**
     * Returns the fields of an entry, other than its command, that neither the core nor one of these extensions acts
     * on.
     */
    static List<FieldDescriptor> foreignFields(List<StateExtension> extensions) {
        return InternalRaftRequest.getDescriptor().getFields().stream()
                .filter(field -> field.getContainingOneof() == null && !CORE_FIELDS.contains(field.getNumber()))
                .filter(field -> extensions.stream()
                        .noneMatch(extension -> extension.entryFields().contains(field.getNumber())))
                .toList();
    }

    /** Returns the size of an entry's header and command, which is the size that the entry would have in etcd. */
    public static int etcdSize(InternalRaftRequest entry) {
        var command = InternalRaftRequest.getDescriptor()
                .findFieldByNumber(entry.getCommandCase().getNumber());
        return InternalRaftRequest.newBuilder()
                .setHeader(entry.getHeader().toBuilder().clearExternalRoles())
                .setField(command, entry.getField(command))
                .build()
                .getSerializedSize();
    }

    /**
     * Decodes the command of an entry. Returns null if neither the core nor an extension knows it, or if the entry has
     * a field of a later release.
     */
    public static @Nullable Command decode(InternalRaftRequest entry, List<StateExtension> extensions) {
        if (entry.getUnknownFields().getSerializedSize() > 0) return null;
        return switch (entry.getCommandCase()) {
            case PUT -> new Put(entry.getPut(), entry.getPutOptions());
            case DELETE_RANGE -> new DeleteRange(entry.getDeleteRange());
            case TXN -> new Txn(entry.getTxn(), entry.getPutOptions());
            case COMPACTION -> new Compact(entry.getCompaction());
            case REVISION_JUMP -> new RevisionJump(entry.getUnixMillis());
            case LEASE_GRANT ->
                new LeaseGrant(entry.getLeaseGrant(), entry.getHeader().getID());
            case LEASE_REVOKE -> new LeaseRevoke(entry.getLeaseRevoke(), entry.getLeaseGrantIdsList());
            case LEASE_CHECKPOINT -> new CheckpointLeases(entry.getLeaseCheckpoint(), entry.getLeaseGrantIdsList());
            case ALARM -> new AlarmChange(entry.getAlarm());
            case AUTHENTICATE ->
                new TokenAdd(entry.getAuthenticate(), entry.getHeader().getAuthRevision());
            case TOKEN_REVOKE -> new TokenRevoke(entry.getTokenRevoke());
            case AUTH_ENABLE -> new AuthCommand.Enable(entry.getAuthEnable());
            case AUTH_DISABLE -> new AuthCommand.Disable(entry.getAuthDisable());
            case AUTH_USER_ADD -> new UserCommands.Add(entry.getAuthUserAdd());
            case AUTH_USER_DELETE -> new UserCommands.Delete(entry.getAuthUserDelete());
            case AUTH_USER_CHANGE_PASSWORD -> new UserCommands.ChangePassword(entry.getAuthUserChangePassword());
            case AUTH_USER_GRANT_ROLE -> new UserCommands.GrantRole(entry.getAuthUserGrantRole());
            case AUTH_USER_REVOKE_ROLE -> new UserCommands.RevokeRole(entry.getAuthUserRevokeRole());
            case AUTH_ROLE_ADD -> new RoleCommands.Add(entry.getAuthRoleAdd());
            case AUTH_ROLE_DELETE -> new RoleCommands.Delete(entry.getAuthRoleDelete());
            case AUTH_ROLE_GRANT_PERMISSION -> new RoleCommands.GrantPermission(entry.getAuthRoleGrantPermission());
            case AUTH_ROLE_REVOKE_PERMISSION -> new RoleCommands.RevokePermission(entry.getAuthRoleRevokePermission());
            case CLUSTER_VERSION_SET -> new ClusterCommands.SetVersion(entry.getClusterVersionSet());
            case CLUSTER_MEMBER_ATTR_SET -> new ClusterCommands.SetAttributes(entry.getClusterMemberAttrSet());
            case DOWNGRADE_INFO_SET -> new ClusterCommands.SetDowngrade(entry.getDowngradeInfoSet());
            case RANGE, AUTH_STATUS, AUTH_USER_GET, AUTH_USER_LIST, AUTH_ROLE_GET, AUTH_ROLE_LIST ->
                new LoggedRead(entry);
            default ->
                extensions.stream()
                        .map(extension -> extension.decode(entry))
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null);
        };
    }

    /** Returns the name of the command in metrics, such as {@code AuthUserAdd} (spec operations.md §8.1). */
    public static String name(InternalRaftRequest.CommandCase command) {
        return Objects.requireNonNull(NAMES.get(command));
    }
}
