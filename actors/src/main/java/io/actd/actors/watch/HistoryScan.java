package io.actd.actors.watch;

import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.MvccStore.HistoryPage;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads one page of history for several watches of a stream that are about equally far behind. Immutable. It blocks, so
 * it runs on a thread for blocking work.
 *
 * @param cursors the watches, and from which revision each must read
 * @param maxBytes heap for the events of all parts together, previous pairs included
 */
record HistoryScan(List<Cursor> cursors, int maxRevisions, long maxBytes) {
    /** @param from lowest revision whose events the watch still needs */
    record Cursor(WatchSpec spec, long from) {}

    /**
     * The events found.
     *
     * @param storeRevision store revision when reading began: headers carry it (spec W-16)
     * @param compacted the store refused to read; parts that need a revision below {@code compactedRevision} can not go
     *     on
     * @param selected for each part, in order; empty if the store refused
     */
    record Result(long storeRevision, boolean compacted, long compactedRevision, List<Selected> selected) {}

    /**
     * The events for the client of one part.
     *
     * @param nextRevision all revisions below this one were read
     * @param nextIsLarge that revision is too large for a page
     */
    record Selected(List<Event> events, long bytes, long nextRevision, boolean nextIsLarge) {}

    Result run(MvccStore store) {
        long to = store.revision();
        long from = cursors.stream().mapToLong(Cursor::from).min().orElseThrow();
        var ranges = new KeyRangeMap<Cursor>();
        for (var cursor : cursors) ranges.computeIfAbsent(cursor.spec().range(), () -> cursor);
        var page = store.boundedHistory(from, to, ranges::covers, maxRevisions, maxBytes);
        if (page.error() != null) return new Result(to, true, store.compactedRevision(), List.of());
        var selected = new ArrayList<Selected>(cursors.size());
        long capacity = maxBytes;
        for (var cursor : cursors) {
            selected.add(select(cursor, page, capacity, store));
            capacity -= selected.getLast().bytes();
        }
        return new Result(to, false, 0, selected);
    }

    /** Takes whole revisions while they fit into {@code capacity}. */
    private Selected select(Cursor cursor, HistoryPage page, long capacity, MvccStore store) {
        var spec = cursor.spec();
        var events = new ArrayList<Event>();
        var inRange = new ArrayList<Event>();
        long bytes = 0;
        for (var revision : page.revisions()) {
            if (revision.revision() < cursor.from()) continue;
            inRange.clear();
            for (var event : revision.events()) {
                if (spec.range().contains(event.getKv().getKey())) inRange.add(event);
            }
            long more = spec.heapBytes(inRange, store);
            if (bytes + more > capacity) return new Selected(events, bytes, revision.revision(), more > maxBytes);
            events.addAll(spec.select(inRange, store));
            bytes += more;
        }
        long next = Math.max(cursor.from(), page.nextRevision());
        return new Selected(events, bytes, next, page.nextIsLarge() && next == page.nextRevision());
    }
}
