package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalRecovery;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.membership.ClusterMemberAttrSetRequest;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientWriteDetectorTest {
    private static final Payload EMPTY = Payload.of(new byte[0]);

    /**
     * Returns whether this entry counts as a client write when it follows those of the bootstrap and the first leader.
     */
    private static boolean isWrite(Entry.Type type, Payload payload) {
        var entries = List.of(
                new Entry(1, 1, Entry.Type.CONF_CHANGE, EMPTY),
                new Entry(2, 2, Entry.Type.NORMAL, EMPTY),
                new Entry(2, 3, type, payload));
        return ClientWriteDetector.mayHaveWrites(
                new WalRecovery(new WalMetadata(1, 7), HardState.ZERO, SnapshotMetadata.NONE, entries));
    }

    private static boolean isWrite(InternalRaftRequest.Builder request) {
        return isWrite(Entry.Type.NORMAL, Payload.of(request.build().toByteArray()));
    }

    private static InternalRaftRequest.Builder request() {
        return InternalRaftRequest.newBuilder();
    }

    @Test
    void internalEntries_areNotWrites() {
        assertFalse(isWrite(request().setClusterMemberAttrSet(ClusterMemberAttrSetRequest.getDefaultInstance())));
        assertFalse(isWrite(request().setClusterVersionSet(ClusterVersionSetRequest.getDefaultInstance())));
        assertFalse(isWrite(request().setAlarm(AlarmRequest.getDefaultInstance())));
    }

    @Test
    void keysLeasesUsersAndMembers_areWrites() {
        assertTrue(isWrite(request().setPut(PutRequest.getDefaultInstance())));
        assertTrue(isWrite(request().setLeaseGrant(LeaseGrantRequest.getDefaultInstance())));
        assertTrue(isWrite(request().setAuthUserAdd(AuthUserAddRequest.getDefaultInstance())));
        assertTrue(isWrite(Entry.Type.CONF_CHANGE, EMPTY));
    }

    @Test
    void compactedLog_mayHaveHadWrites() {
        var snapshot = new SnapshotMetadata(9, 2, Membership.EMPTY);
        assertTrue(ClientWriteDetector.mayHaveWrites(
                new WalRecovery(new WalMetadata(1, 7), HardState.ZERO, snapshot, List.of())));
    }
}
