package io.actd.persistence.state;

import io.actd.protocol.api.InternalRaftRequest;
import java.util.Arrays;
import java.util.stream.Collectors;

/** The names of commands in metrics (spec operations.md §8.1, etcd_server_apply_duration_seconds). */
final class CommandOp {
    private CommandOp() {}

    static String of(InternalRaftRequest command) {
        if (command.hasPut()) return "Put";
        if (command.hasTxn()) return "Txn";
        if (command.hasDeleteRange()) return "DeleteRange";
        if (command.hasUndo()) return "Undo";
        if (command.hasCompaction()) return "Compaction";
        if (command.hasLeaseGrant()) return "LeaseGrant";
        if (command.hasLeaseRevoke()) return "LeaseRevoke";
        if (command.hasLeaseCheckpoint()) return "LeaseCheckpoint";
        if (command.hasAlarm()) return "Alarm";
        if (command.hasQuotaSet()) return "QuotaSet";
        if (command.hasClusterMemberAttrSet()) return "ClusterMemberAttrSet";
        if (command.hasClusterVersionSet()) return "ClusterVersionSet";
        if (command.hasDowngradeInfoSet()) return "DowngradeInfoSet";
        return authOpName(command);
    }

    /** Derives the name of an auth command from its field: {@code auth_user_add} becomes {@code AuthUserAdd}. */
    private static String authOpName(InternalRaftRequest command) {
        for (var field : command.getAllFields().keySet()) {
            if (!field.getName().startsWith("auth")) continue;
            return Arrays.stream(field.getName().split("_"))
                    .map(word -> Character.toUpperCase(word.charAt(0)) + word.substring(1))
                    .collect(Collectors.joining());
        }
        return "unknown";
    }
}
