package io.actd.simulation.check;

import io.actd.persistence.wal.WalBatch;
import io.actd.raft.EntryId;
import io.actd.raft.HardState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The entry ids and the hard state of a log after a sequence of WAL batches. */
final class WrittenLog {
    private EntryId start = EntryId.ZERO;
    private final List<EntryId> entries = new ArrayList<>();
    private HardState hardState = HardState.ZERO;

    WrittenLog copy() {
        var copy = new WrittenLog();
        copy.start = start;
        copy.entries.addAll(entries);
        copy.hardState = hardState;
        return copy;
    }

    EntryId start() {
        return start;
    }

    long lastIndex() {
        return start.index() + entries.size();
    }

    /** Returns the entry at an index between the start and the last index. */
    EntryId at(long index) {
        return index == start.index() ? start : entries.get((int) (index - start.index() - 1));
    }

    /** Returns whether the log contains this entry, or starts after it. */
    boolean covers(EntryId id) {
        return id.index() < start.index()
                || (id.index() <= lastIndex() && at(id.index()).equals(id));
    }

    /** Adds an entry, replacing all entries from its index on. Entries up to the start are already in the snapshot. */
    void add(EntryId id) {
        if (id.index() <= start.index()) return;
        if (id.index() > lastIndex() + 1) throw new IllegalStateException("a gap before " + id + " in " + this);
        entries.subList((int) (id.index() - start.index() - 1), entries.size()).clear();
        entries.add(id);
    }

    /** Applies the hard state and the snapshot metadata of a batch; call after adding its entries. */
    void addMetadata(WalBatch batch) {
        if (batch.hardState() != null) hardState = batch.hardState();
        var snapshot = newStart(batch);
        if (snapshot == null) return;
        entries.clear();
        start = snapshot;
    }

    void add(WalBatch batch) {
        for (var entry : batch.entries()) add(entry.id());
        addMetadata(batch);
    }

    boolean isRestartedBy(WalBatch batch) {
        return newStart(batch) != null;
    }

    /** Returns the batch's snapshot position if this log lacks that entry, so that the log restarts there (§7). */
    private @Nullable EntryId newStart(WalBatch batch) {
        var snapshot = batch.snapshot();
        return snapshot == null || covers(snapshot.id()) ? null : snapshot.id();
    }

    boolean hasVote(long term, long candidate) {
        return hardState.currentTerm() == term && hardState.votedFor() == candidate;
    }

    /** Describes how {@code next} would set the hard state back; empty if it would not, or is null. */
    String describeRegression(@Nullable HardState next) {
        if (next == null) return "";
        boolean regresses = isBehind(next, hardState) || next.commitIndex() < hardState.commitIndex();
        return regresses ? "goes back from " + hardState + " to " + next : "";
    }

    /**
     * Describes the entries or hard state that a restart has lost; empty if nothing is lost.
     *
     * @param recovered the log that was read at startup
     * @param inFlight the last batch, which may have been written completely, partly or not at all
     */
    String describeLoss(WrittenLog recovered, @Nullable WalBatch inFlight) {
        if (isBehind(recovered.hardState, hardState)) return hardState + ", found " + recovered.hardState;
        if (inFlight != null && recovered.start.equals(newStart(inFlight))) return "";
        if (recovered.start.index() < start.index()) return "the start " + start + ", found " + recovered.start;
        for (long index = recovered.start.index(); index < endOfUnaffectedEntries(inFlight); index++) {
            if (index > recovered.lastIndex() || !recovered.at(index).equals(at(index))) {
                return at(index) + ", found " + recovered;
            }
        }
        return "";
    }

    private long endOfUnaffectedEntries(@Nullable WalBatch inFlight) {
        long end = lastIndex() + 1;
        if (inFlight == null || inFlight.entries().isEmpty()) return end;
        return Math.min(end, inFlight.entries().getFirst().index());
    }

    private static boolean isBehind(HardState recovered, HardState durable) {
        if (recovered.currentTerm() != durable.currentTerm()) return recovered.currentTerm() < durable.currentTerm();
        boolean lostVote = durable.votedFor() != 0 && recovered.votedFor() != durable.votedFor();
        return lostVote || recovered.commitIndex() < durable.commitIndex();
    }

    @Override
    public String toString() {
        return "log after " + start + " up to " + at(lastIndex()) + " with " + hardState;
    }
}
