package io.actd.actors.raft;

import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.raft.Event;
import io.actd.raft.Raft;
import io.actd.raft.SnapshotMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when applied entries are dropped from memory and when a snapshot record is written to the WAL. */
final class LogCompactor {
    private static final Logger log = LoggerFactory.getLogger(LogCompactor.class);

    /** Startup reads all entries after the last snapshot record into memory, so their bytes are bounded too. */
    private static final long MAX_BYTES_BETWEEN_SNAPSHOTS = 4 << 20;

    private final RaftNodeDependencies dependencies;
    private final MemberConfig config;
    private final WalQueue wal;
    private final MemoryBudgets.Pool memory;
    private final AbsentPeerRetention absentPeers;

    /** Index of the last snapshot record, written or queued. */
    private long snapshotIndex;

    /** Large entries cause many snapshot records per second, so not all of them are logged. */
    private long loggedSnapshotIndex;

    LogCompactor(RaftNodeDependencies dependencies, WalQueue wal, MemoryBudgets.Pool memory) {
        this.dependencies = dependencies;
        this.config = dependencies.config();
        this.wal = wal;
        this.memory = memory;
        this.absentPeers = new AbsentPeerRetention(config.catchupEntries());
    }

    /** Records that the log starts after this snapshot, which was recovered or installed. */
    void onLogStart(SnapshotMetadata snapshot) {
        snapshotIndex = snapshot.index();
    }

    /** Charges the in-memory log to its budget. */
    void recordLogBytes(long bytes) {
        memory.setUsedBytes(bytes);
    }

    /** Returns the event that compacts the in-memory log once the store is durable up to {@code snapshot}. */
    Event compactEvent(SnapshotMetadata snapshot) {
        return new Event.Compact(snapshot, config.catchupEntries(), memory.limitBytes());
    }

    /**
     * Writes a snapshot record if enough entries or bytes have been appended since the last one, or if the membership
     * may have changed. A member that starts without its store takes the membership from that record, and cannot
     * campaign with an outdated one.
     */
    void saveIfDue(SnapshotMetadata snapshot, Raft raft) {
        long membershipIndex = raft.membershipIndex();
        // A WAL without a snapshot record can rebuild the store.
        boolean outdated = snapshotIndex > 0 && snapshotIndex < membershipIndex && membershipIndex <= snapshot.index();
        boolean due = outdated
                || snapshot.index() - snapshotIndex >= config.snapshotCount()
                || wal.bytesSinceSnapshot() >= Math.min(MAX_BYTES_BETWEEN_SNAPSHOTS, memory.limitBytes());
        if (!due || snapshot.index() <= snapshotIndex) return;
        snapshotIndex = snapshot.index();
        long neededByPeers = Math.min(raft.retainAfterIndex(), neededByAbsentPeers(raft));
        wal.add(snapshot, Math.min(snapshot.index() - config.catchupEntries(), neededByPeers));
        wal.writeNext();
    }

    private long neededByAbsentPeers(Raft raft) {
        var store = dependencies.state().store().space();
        var heap = dependencies.environment().memory().of(MemoryBudgets.Budget.STATE);
        // Measuring the files would block. So half of the room is left for garbage and for the engine's overhead.
        long spareQuotaBytes = (config.quotaBytes() - store.sizeInUseBytes()) / 2;
        var usage = new AbsentPeerRetention.Usage(
                store.added(),
                config.quotaBytes() > 0 ? spareQuotaBytes : Long.MAX_VALUE,
                heap.limitBytes() - heap.usedBytes());
        var indices = raft.absentPeerIndices(AbsentPeerRetention.MAX_ABSENCE.dividedBy(config.heartbeat()));
        return absentPeers.keepFromIndex(
                indices, dependencies.firstRetainableIndex().getAsLong(), usage);
    }

    /** Logs a durable snapshot record, at most once per snapshot count (spec OP-89). */
    void onSaved(SnapshotMetadata snapshot) {
        if (snapshot.index() - loggedSnapshotIndex < config.snapshotCount()) return;
        loggedSnapshotIndex = snapshot.index();
        log.atInfo().addKeyValue("snapshot-index", snapshot.index()).log("saved snapshot to disk");
    }
}
