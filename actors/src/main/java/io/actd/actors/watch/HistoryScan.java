package io.actd.actors.watch;

import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.MvccStore.HistoryPage;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads one page of history for several watches of a stream that lag by about the same amount. Immutable. It blocks, so
 * it runs on the blocking executor.
 *
 * @param cursors the watches, each with the revision to read from
 * @param maxBytes heap limit for the events of all cursors together, including previous key-values
 */
record HistoryScan(List<Cursor> cursors, int maxRevisions, long maxBytes) {
    /** @param from lowest revision whose events the watch still needs */
    record Cursor(WatchSpec spec, long from) {}

    /**
     * The result of a scan.
     *
     * @param storeRevision store revision when the scan started, for the response headers (spec W-16)
     * @param compacted whether the read failed because of a compaction; cursors below {@code compactedRevision} cannot
     *     continue
     * @param selected one element per cursor, in order; empty if {@code compacted}
     */
    record Result(long storeRevision, boolean compacted, long compactedRevision, List<Selected> selected) {}

    /**
     * The events for one cursor.
     *
     * @param nextRevision all revisions below this one were read
     * @param nextIsLarge whether that revision is too large for a page
     */
    record Selected(List<Event> events, long bytes, long nextRevision, boolean nextIsLarge) {}

    Result run(MvccStore store) {
        long to = store.revision();
        long from = cursors.stream().mapToLong(Cursor::from).min().orElseThrow();
        var ranges = new KeyRangeMap<Cursor>();
        for (var cursor : cursors) ranges.computeIfAbsent(cursor.spec().range(), () -> cursor);
        // Previous key-values take about half of the capacity, so that reading more would be wasted.
        boolean prevKv = cursors.stream().anyMatch(cursor -> cursor.spec().prevKv());
        var page = store.boundedHistory(from, to, ranges::covers, maxRevisions, prevKv ? maxBytes / 2 : maxBytes);
        if (page.error() != null) return new Result(to, true, store.compactedRevision(), List.of());
        var selected = new ArrayList<Selected>(cursors.size());
        long capacity = maxBytes;
        for (var cursor : cursors) {
            selected.add(select(cursor, page, capacity, store));
            capacity -= selected.getLast().bytes();
        }
        return new Result(to, false, 0, selected);
    }

    /** Selects whole revisions while they fit into {@code capacity} bytes. */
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
