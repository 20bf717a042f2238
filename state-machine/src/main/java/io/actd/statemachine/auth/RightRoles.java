package io.actd.statemachine.auth;

import com.google.protobuf.ByteString;
import io.actd.protocol.Feature;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.auth.Role;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates the roles that carry a {@link Right}. A name matters only at that moment. The right is a field of the role's
 * record, which neither etcd nor an earlier release writes and no request can set, so none of their roles has one.
 */
final class RightRoles {
    /** As a key and as the end of a range, this selects all keys. */
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    /** The key with which several kube-apiservers agree on who compacts. */
    private static final ByteString KUBERNETES_COMPACTION_KEY = ByteString.copyFromUtf8("compact_rev_key");

    private RightRoles() {}

    /** Returns what all members must support before a role of this name is added or granted. */
    static Feature featureFor(String roleName) {
        return rightNamed(roleName) == null ? Feature.ETCD : Feature.RIGHTS;
    }

    /**
     * Returns the new role with the right that this name stands for. It is null for any other name, for a name that a
     * role already has, and for an entry from before the cluster had rights.
     */
    static @Nullable Role create(String roleName, State state) {
        var right = rightNamed(roleName);
        if (right == null
                || AuthState.of(state).role(roleName) != null
                || !ClusterTable.of(state).allows(Feature.RIGHTS)) {
            return null;
        }
        return Role.newBuilder()
                .setName(ByteString.copyFromUtf8(roleName))
                .setRight(right.id())
                .addAllKeyPermission(keysOf(right))
                .build();
    }

    private static @Nullable Right rightNamed(String roleName) {
        return Arrays.stream(Right.values())
                .filter(right -> right.roleName().equals(roleName))
                .findAny()
                .orElse(null);
    }

    /** The keys that a job needs are ordinary permissions, so that etcd's tools show them and can revoke them. */
    private static List<Permission> keysOf(Right right) {
        return switch (right) {
            case COMPACT ->
                List.of(Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(KUBERNETES_COMPACTION_KEY)
                        .build());
            case STANDBY ->
                List.of(Permission.newBuilder()
                        .setPermType(Permission.Type.READ)
                        .setKey(ZERO)
                        .setRangeEnd(ZERO)
                        .build());
            case BACKUP, DEFRAG, MONITOR -> List.of();
        };
    }
}
