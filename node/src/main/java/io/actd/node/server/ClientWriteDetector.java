package io.actd.node.server;

import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalRecovery;
import io.actd.persistence.wal.WalWriteException;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.raft.Entry;
import io.actd.statemachine.cluster.ConfChanges;
import java.nio.file.Path;

/**
 * Detects whether clients have written to a new cluster. Entries that a member proposes itself, such as its version, do
 * not count.
 */
final class ClientWriteDetector {
    private ClientWriteDetector() {}

    /**
     * Returns true unless the WAL of a stopped member is complete and provably contains no client write. Does blocking
     * I/O.
     */
    static boolean mayHaveWrites(Disk disk, Path walDir) {
        try {
            return Wal.exists(disk, walDir) && mayHaveWrites(Wal.read(disk, walDir));
        } catch (WalWriteException | CorruptWalException e) {
            return true;
        }
    }

    static boolean mayHaveWrites(WalRecovery log) {
        // The bootstrap's conf changes come first. A client's would follow the empty entry of the first leader.
        return log.snapshot().index() > 0
                || !log.entries().stream()
                        .dropWhile(entry -> entry.type() == Entry.Type.CONF_CHANGE)
                        .allMatch(ClientWriteDetector::storesNothing);
    }

    private static boolean storesNothing(Entry entry) {
        if (entry.type() != Entry.Type.NORMAL) {
            return ConfChanges.isAutomatic(entry.payload().bytes());
        }
        if (entry.payload().bytes().length == 0) return true; // a new leader's entry
        try {
            var request = InternalRaftRequest.parseFrom(entry.payload().bytes());
            return request.hasClusterMemberAttrSet()
                    || request.hasClusterVersionSet()
                    || request.hasManagedUpdate()
                    || request.hasAlarm()
                    || request.hasCompaction()
                    || request.hasAuthStatus()
                    || request.hasAuthUserGet()
                    || request.hasAuthUserList()
                    || request.hasAuthRoleGet()
                    || request.hasAuthRoleList();
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
    }
}
