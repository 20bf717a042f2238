package io.actd.simulation.check;

import io.actd.persistence.wal.WalBatch;
import io.actd.raft.EntryId;
import io.actd.raft.HardState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The ids of the entries in a log after some batches, and its hard state. */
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

    /** The entry at that index, which lies between the start and the end. */
    EntryId at(long index) {
        return index == start.index() ? start : entries.get((int) (index - start.index() - 1));
    }

    /** True if it holds this entry, or had it before its start. */
    boolean covers(EntryId id) {
        return id.index() < start.index()
                || (id.index() <= lastIndex() && at(id.index()).equals(id));
    }

    /** Adds an entry, and removes all old entries from its index on. Entries up to the start are already in the store. */
    void add(EntryId id) {
        if (id.index() <= start.index()) return;
        if (id.index() > lastIndex() + 1) throw new IllegalStateException("a gap before " + id + " in " + this);
        entries.subList((int) (id.index() - start.index() - 1), entries.size()).clear();
        entries.add(id);
    }

    /** Adds the hard state and the mark of a batch, after its entries. */
    void addRest(WalBatch batch) {
        if (batch.hardState() != null) hardState = batch.hardState();
        var mark = newStart(batch);
        if (mark == null) return;
        entries.clear();
        start = mark;
    }

    void add(WalBatch batch) {
        for (var entry : batch.entries()) add(entry.id());
        addRest(batch);
    }

    boolean isRestartedBy(WalBatch batch) {
        return newStart(batch) != null;
    }

    /** The mark of the batch if this log lacks the entry at the mark, so that the log restarts there (§7). */
    private @Nullable EntryId newStart(WalBatch batch) {
        var mark = batch.snapshot();
        return mark == null || covers(mark.id()) ? null : mark.id();
    }

    boolean hasVote(long term, long candidate) {
        return hardState.currentTerm() == term && hardState.votedFor() == candidate;
    }

    /** A description if {@code next} would set the hard state back; empty if not, or if {@code next} is null. */
    String goingBackTo(@Nullable HardState next) {
        if (next == null) return "";
        boolean back = isBehind(next, hardState) || next.commitIndex() < hardState.commitIndex();
        return back ? "goes back from " + hardState + " to " + next : "";
    }

    /**
     * A description of the entries or hard state that a restart has lost; empty if nothing is lost.
     *
     * @param found the log that was read at the start
     * @param underWay the last batch, which may have been written completely, partly or not at all
     */
    String lostIn(WrittenLog found, @Nullable WalBatch underWay) {
        if (isBehind(found.hardState, hardState)) return hardState + ", found " + found.hardState;
        if (underWay != null && found.start.equals(newStart(underWay))) return "";
        if (found.start.index() < start.index()) return "the start " + start + ", found " + found.start;
        for (long index = found.start.index(); index < endOfWhatStays(underWay); index++) {
            if (index > found.lastIndex() || !found.at(index).equals(at(index))) return at(index) + ", found " + found;
        }
        return "";
    }

    private long endOfWhatStays(@Nullable WalBatch underWay) {
        long end = lastIndex() + 1;
        if (underWay == null || underWay.entries().isEmpty()) return end;
        return Math.min(end, underWay.entries().getFirst().index());
    }

    private static boolean isBehind(HardState found, HardState durable) {
        if (found.currentTerm() != durable.currentTerm()) return found.currentTerm() < durable.currentTerm();
        boolean forgot = durable.votedFor() != 0 && found.votedFor() != durable.votedFor();
        return forgot || found.commitIndex() < durable.commitIndex();
    }

    @Override
    public String toString() {
        return "log behind " + start + " up to " + at(lastIndex()) + " with " + hardState;
    }
}
