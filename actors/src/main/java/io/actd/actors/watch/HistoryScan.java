package io.actd.actors.watch;

import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.read.HistoryReader;
import io.actd.persistence.mvcc.read.HistoryReader.Span;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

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
     * @param storeRevision store revision when the scan started
     * @param selected one element per cursor, in order; empty if a compaction has passed the oldest cursor
     */
    record Result(long storeRevision, List<Selected> selected) {}

    /**
     * The events for one cursor.
     *
     * @param nextRevision all revisions below this one were read
     * @param nextIsLarge whether that revision is too large for a page
     */
    record Selected(List<Event> events, long bytes, long nextRevision, boolean nextIsLarge) {
        /**
         * Returns the store revision if these events complete the history up to it, and otherwise the revision of the
         * last event. Some clients resume from the header, so it must not be ahead of the events (spec W-16).
         */
        long headerRevision(long storeRevision) {
            return nextRevision > storeRevision || events.isEmpty()
                    ? storeRevision
                    : events.getLast().getKv().getModRevision();
        }
    }

    Result run(MvccStore store) {
        long to = store.revision();
        long from = cursors.stream().mapToLong(Cursor::from).min().orElseThrow();
        var ranges = new KeyRangeMap<Cursor>();
        for (var cursor : cursors) ranges.computeIfAbsent(cursor.spec().range(), () -> cursor);
        // Previous key-values take about half of the capacity, so that reading more would be wasted.
        boolean prevKv = cursors.stream().anyMatch(cursor -> cursor.spec().prevKv());
        ToLongFunction<Event> heapBytes = event -> ranges.covers(event.getKv().getKey())
                ? event.getSerializedSize() + RevisionEvents.EVENT_OVERHEAD_BYTES
                : 0;
        HistoryReader.Page page;
        try {
            var history = store.reader().history(from, false);
            page = history.read(Span.of(from, to), heapBytes, prevKv ? maxBytes / 2 : maxBytes);
        } catch (ReadCompactedException e) {
            return new Result(to, List.of());
        }
        var revisions = page.revisions();
        long next = page.rest().from().main();
        boolean firstIsLarge = next == from && !page.rest().isEmpty();
        var selected = new ArrayList<Selected>(cursors.size());
        long capacity = maxBytes;
        for (var cursor : cursors) {
            if (firstIsLarge && cursor.from() == from) selected.add(new Selected(List.of(), 0, from, true));
            else selected.add(select(cursor, revisions, next, capacity, store));
            capacity -= selected.getLast().bytes();
        }
        return new Result(to, selected);
    }

    /** Selects from the revisions below {@code next} while they fit into {@code capacity} bytes. */
    private Selected select(Cursor cursor, List<RevisionEvents> revisions, long next, long capacity, MvccStore store) {
        var spec = cursor.spec();
        var events = new ArrayList<Event>();
        var inRange = new ArrayList<Event>();
        long bytes = 0;
        for (int i = 0; i < revisions.size(); i++) {
            long revision = revisions.get(i).revision();
            if (revision < cursor.from()) continue;
            inRange.clear();
            for (var event : revisions.get(i).events()) {
                if (spec.range().contains(event.getKv().getKey())) inRange.add(event);
            }
            if (inRange.isEmpty()) continue;
            long more = spec.heapBytes(inRange, revision, store);
            if (i >= maxRevisions || bytes + more > capacity) {
                return new Selected(events, bytes, revision, more > maxBytes);
            }
            events.addAll(spec.select(inRange, revision, store));
            bytes += more;
        }
        return new Selected(events, bytes, Math.max(cursor.from(), next), false);
    }
}
