package io.actd.statemachine.restore;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalOptions;
import io.actd.persistence.wal.WalRecovery;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The WAL entries that a store has not applied.
 *
 * @param hardState its commit index may be lower than the applied index
 */
public record WalTail(WalMetadata owner, HardState hardState, List<Entry> entries) {
    /**
     * Returns the entries of {@code log} after the applied index.
     *
     * @throws IOException if the log does not reach that index, or starts after it
     */
    public static WalTail after(long appliedIndex, WalRecovery log) throws IOException {
        long from = appliedIndex - log.snapshot().index();
        if (from < 0 || appliedIndex > log.lastIndex()) {
            throw new IOException("the store ends at entry " + appliedIndex + " and the log goes from entry "
                    + (log.snapshot().index() + 1) + " to " + log.lastIndex() + ": they do not match");
        }
        var rest = log.entries().subList((int) from, log.entries().size());
        return new WalTail(log.metadata(), log.hardState(), rest);
    }

    /**
     * Returns the same entries in the {@link Incarnation#recoveryTerm}, for a member that continues from a copy of
     * older data.
     */
    public WalTail inRecoveryTerm(Clock clock) {
        long term = Incarnation.recoveryTerm(hardState.currentTerm(), clock.epochMillis());
        return new WalTail(owner, new HardState(term, 0, hardState.commitIndex()), entries);
    }

    /**
     * Durably creates a WAL with these entries. Blocking I/O.
     *
     * @param applied the last entry that the store has applied
     * @param incarnation the cluster incarnation; null if the WAL is for etcd
     */
    public void writeTo(
            Environment environment, Path walDir, SnapshotMetadata applied, @Nullable Incarnation incarnation) {
        var identity = incarnation == null
                ? null
                : DiskIdentity.of(environment, walDir).withIncarnation(incarnation, environment, walDir);
        try (var wal = Wal.create(environment, walDir, owner, WalOptions.DEFAULTS)) {
            long term = Math.max(hardState.currentTerm(), applied.term());
            wal.append(
                    new WalBatch(List.of(), new HardState(term, hardState.votedFor(), applied.index()), applied, true));
            long commit = Math.max(hardState.commitIndex(), applied.index());
            if (!entries.isEmpty()) {
                wal.append(new WalBatch(entries, new HardState(term, hardState.votedFor(), commit), null, true));
            }
        }
        if (identity != null) identity.withLog(owner.clusterId(), environment, walDir);
    }
}
