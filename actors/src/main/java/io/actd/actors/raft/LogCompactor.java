package io.actd.actors.raft;

import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.raft.Event;
import io.actd.raft.Raft;
import io.actd.raft.SnapshotMetadata;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when applied entries are dropped from memory and when a snapshot record is written to the WAL. */
final class LogCompactor {
    private static final Logger log = LoggerFactory.getLogger(LogCompactor.class);

    /** Startup reads all entries after the last snapshot record into memory, so their bytes are bounded too. */
    private static final long MAX_BYTES_BETWEEN_SNAPSHOTS = 4 << 20;

    /** For how long a leader retains the log for a peer that is down. That covers the reboot of a large host. */
    private static final Duration MAX_ABSENCE = Duration.ofHours(1);

    private final MemberConfig config;
    private final WalQueue wal;
    private final MemoryBudgets.Pool memory;
    private final LongSupplier firstRetainableIndex;

    /** Index of the last snapshot record, written or queued. */
    private long snapshotIndex;

    /** Large entries cause many snapshot records per second, so not all of them are logged. */
    private long loggedSnapshotIndex;

    LogCompactor(MemberConfig config, WalQueue wal, MemoryBudgets.Pool memory, LongSupplier firstRetainableIndex) {
        this.config = config;
        this.wal = wal;
        this.memory = memory;
        this.firstRetainableIndex = firstRetainableIndex;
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
        long neededByPeers = Math.min(raft.retainAfterIndex(), retainForAbsentPeers(raft));
        wal.add(snapshot, Math.min(snapshot.index() - config.catchupEntries(), neededByPeers));
        wal.writeNext();
    }

    /** Returns the index from which the WAL keeps entries for peers that are down; {@link Long#MAX_VALUE} for none. */
    private long retainForAbsentPeers(Raft raft) {
        long first = firstRetainableIndex.getAsLong();
        return raft.absentPeerIndices(MAX_ABSENCE.dividedBy(config.heartbeat())).stream()
                .filter(index -> index > first)
                // A new leader can only estimate where the log of such a peer ends.
                .mapToLong(index -> Math.max(first + 1, index - config.catchupEntries()))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Logs a durable snapshot record, at most once per snapshot count (spec OP-89). */
    void onSaved(SnapshotMetadata snapshot) {
        if (snapshot.index() - loggedSnapshotIndex < config.snapshotCount()) return;
        loggedSnapshotIndex = snapshot.index();
        log.atInfo().addKeyValue("snapshot-index", snapshot.index()).log("saved snapshot to disk");
    }
}
