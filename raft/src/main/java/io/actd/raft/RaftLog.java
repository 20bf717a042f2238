package io.actd.raft;

import io.actd.raft.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * The in-memory part of a member's log: all entries after {@link #start()}, with consecutive indices and non-decreasing
 * terms.
 *
 * <p>Returned lists are copies, so truncation and compaction never alter them.
 */
final class RaftLog {
    private static final int MAX_TERM_ENDS = 1000;

    /**
     * The entry just before the first one held: that of the snapshot, or an earlier one if catch-up entries are
     * retained.
     */
    private EntryId start;

    /** {@code entries.get(i)} has index {@code start.index() + 1 + i}. */
    private final ArrayList<Entry> entries = new ArrayList<>();

    /** Bytes of all entries held. */
    private long sizeBytes;

    /** Indices of the conf changes held, ascending. Consulted for every campaign and every conf change. */
    private final ArrayDeque<Long> confChanges = new ArrayDeque<>();

    /** The last index of each recent term that ended before the start, by term. */
    private final TreeMap<Long, Long> termEnds = new TreeMap<>();

    RaftLog(EntryId start) {
        this.start = start;
    }

    EntryId start() {
        return start;
    }

    long firstIndex() {
        return start.index() + 1;
    }

    long lastIndex() {
        return start.index() + entries.size();
    }

    EntryId last() {
        return entries.isEmpty() ? start : entries.get(entries.size() - 1).id();
    }

    /** Returns whether the log has, or is known to have had, exactly this entry. */
    boolean matches(EntryId id) {
        return hasTermAt(id.index()) && termAt(id.index()) == id.term();
    }

    boolean hasTermAt(long index) {
        return index >= start.index() && index <= lastIndex();
    }

    /** Returns the term of the entry at {@code index}, which must lie between the start and the end of the log. */
    long termAt(long index) {
        return index == start.index() ? start.term() : at(index).term();
    }

    Entry at(long index) {
        return entries.get((int) (index - start.index() - 1));
    }

    /** Appends entries that directly follow the last one. */
    void append(List<Entry> newEntries) {
        EntryId last = last();
        for (Entry entry : newEntries) {
            Invariant.check(entry.index() == last.index() + 1, "log-without-gap", entry.index(), last.index());
            Invariant.check(entry.term() >= last.term(), "log-terms-monotonic", entry.term(), last.term());
            if (entry.type() == Entry.Type.CONF_CHANGE) confChanges.addLast(entry.index());
            entries.add(entry);
            sizeBytes += entry.sizeBytes();
            last = entry.id();
        }
    }

    /** Removes the entries from {@code index} on (§5.3: an existing entry conflicts with a new one). */
    void truncateFrom(long index) {
        sizeBytes -= sizeBytes(index, lastIndex());
        entries.subList((int) (index - firstIndex()), entries.size()).clear();
        while (!confChanges.isEmpty() && confChanges.getLast() >= index) confChanges.removeLast();
    }

    /** Removes the entries up to {@code index}; does nothing if they are already gone. */
    void compactTo(long index) {
        if (index <= start.index()) return;
        EntryId newStart = new EntryId(termAt(index), index);
        rememberTermEnds(newStart);
        sizeBytes -= sizeBytes(firstIndex(), index);
        entries.subList(0, (int) (index - start.index())).clear();
        start = newStart;
        while (!confChanges.isEmpty() && confChanges.getFirst() <= index) confChanges.removeFirst();
    }

    private void rememberTermEnds(EntryId newStart) {
        for (EntryId end = newStart; end.term() > start.term(); ) {
            end = lastNotAfter(end.index(), end.term() - 1);
            termEnds.put(end.term(), end.index());
        }
        while (termEnds.size() > MAX_TERM_ENDS) termEnds.pollFirstEntry();
    }

    /** Discards the whole log, which then continues after {@code snapshot} (§7). */
    void resetTo(EntryId snapshot) {
        entries.clear();
        confChanges.clear();
        termEnds.clear();
        sizeBytes = 0;
        start = snapshot;
    }

    /** Returns the entries {@code from..to}, both included. */
    List<Entry> slice(long from, long to) {
        return List.copyOf(entries.subList((int) (from - firstIndex()), (int) (to - firstIndex()) + 1));
    }

    /** Returns the entries from {@code from} on up to {@code maxBytes}, but at least one if there is one. */
    List<Entry> slice(long from, int maxBytes) {
        long bytes = 0;
        long to = from - 1;
        while (to < lastIndex()) {
            bytes += at(to + 1).sizeBytes();
            if (bytes > maxBytes && to >= from) break;
            to++;
        }
        return to < from ? List.of() : slice(from, to);
    }

    /**
     * Returns the index just before the longest run of entries that ends at {@code to} and fits into {@code maxBytes}.
     */
    long startOfLast(long maxBytes, long to) {
        long bytes = sizeBytes - sizeBytes(to + 1, lastIndex());
        long before = start.index();
        while (bytes > maxBytes) bytes -= at(++before).sizeBytes();
        return before;
    }

    /** Returns the size of all entries held. */
    long sizeBytes() {
        return sizeBytes;
    }

    /** Returns the size of the entries {@code from..to}, both included. */
    long sizeBytes(long from, long to) {
        long bytes = 0;
        for (long index = from; index <= to; index++) bytes += at(index).sizeBytes();
        return bytes;
    }

    /**
     * Returns the last entry at or before {@code index} whose term is not above {@code term}: the highest position at
     * which a log that has {@code (term, index)} can still match this one (§5.3, conflict hints). Before the start of
     * the log only the last index of each term is known; if that does not help, returns the given position.
     */
    EntryId lastNotAfter(long index, long term) {
        var ended = term < start.term() ? termEnds.floorEntry(term) : null;
        if (ended != null && ended.getValue() <= index) return new EntryId(ended.getKey(), ended.getValue());
        if (index < start.index()) return new EntryId(term, index);
        long low = start.index();
        long high = Math.min(index, lastIndex());
        while (low < high) { // binary search: terms never decrease
            long middle = low + (high - low + 1) / 2;
            if (termAt(middle) <= term) low = middle;
            else high = middle - 1;
        }
        return new EntryId(termAt(low), low);
    }

    /** Returns the index of the conf change before the last one; 0 if fewer than two are held. */
    long secondLastConfChange() {
        return confChanges.reversed().stream().skip(1).findFirst().orElse(0L);
    }

    /** Returns whether a conf change lies in {@code (after, upTo]}. */
    boolean hasConfChangeBetween(long after, long upTo) {
        return firstConfChangeBetween(after, upTo) != 0;
    }

    /** Returns the index of the first conf change in {@code (after, upTo]}, 0 if there is none. */
    long firstConfChangeBetween(long after, long upTo) {
        for (long index : confChanges) {
            if (index > after && index <= upTo) return index;
        }
        return 0;
    }
}
