package io.actd.persistence.mvcc;

import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.backend.Bucket;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events of one revision and key range in pages, so that its memory does not depend on the size of the revision. A page
 * is addressed by sub revision, and can be read again with the same result.
 *
 * <p>Thread-safe. Reads block, and throw {@link ReadCompactedException} if a compaction may have removed what they need. Until the reader is
 * closed, compactions wait for it as for a {@link PagedRange}.
 */
public final class RevisionReader implements AutoCloseable {
    /** The sub revision after the last page. */
    public static final int END = Integer.MAX_VALUE;

    /** A page also ends after this many records, whether or not they are in the range. */
    private static final int MAX_PAGE_RECORDS = 4096;

    /**
     * One event.
     *
     * @param event without {@code prev_kv}
     * @param sizeBytes its encoded size with {@code prev_kv}, as {@link #events} returns it
     */
    public record Change(int sub, Event event, int sizeBytes) {}

    /**
     * One page of a revision.
     *
     * @param changes in order; may be empty even if more pages follow
     * @param nextSub where the next page begins, or {@link #END}
     */
    public record Page(List<Change> changes, int nextSub) {}

    /** Sub revisions, both inclusive. */
    private record Span(int first, int last) {}

    private final MvccStore source;
    private final long revision;
    private final KeyRange range;
    private final boolean withPrevious;
    private final ReadTxn txn;
    private volatile @Nullable Span span;

    RevisionReader(MvccStore source, long revision, KeyRange range, boolean withPrevious) {
        this.source = source;
        this.revision = revision;
        this.range = range;
        this.withPrevious = withPrevious;
        this.txn = source.optimisticRead(withPrevious ? revision - 1 : revision);
        txn.pin();
    }

    /**
     * Reads the changes from a sub revision on: as many as fit into {@code maxBytes}, or a single larger one. Reads no
     * previous value.
     */
    public Page read(int fromSub, long maxBytes) {
        return txn.validated(scan(fromSub, maxBytes));
    }

    private Page scan(int fromSub, long maxBytes) {
        var subs = span();
        int first = Math.max(fromSub, subs.first());
        var changes = new ArrayList<Change>();
        if (first > subs.last()) return new Page(changes, END);
        long bytes = 0;
        try (var records = source.backend.scan(
                Bucket.KEY, RevisionKeys.put(revision, first), RevisionKeys.put(revision, subs.last() + 1))) {
            for (int seen = 0; records.next(); seen++) {
                int sub = RevisionKeys.sub(records.key());
                if (seen == MAX_PAGE_RECORDS) return new Page(changes, sub);
                var kv = KeyValueDecoder.parse(records.value());
                if (kv.getKey().isEmpty() || !range.contains(kv.getKey())) continue;
                var event = KeyValueDecoder.event(records.key(), kv);
                int size = event.getSerializedSize() + previousFieldBytes(event);
                bytes += size;
                if (bytes > maxBytes && !changes.isEmpty()) return new Page(changes, sub);
                changes.add(new Change(sub, event, size));
            }
        }
        return new Page(changes, END);
    }

    /** For a revision with many records, the index locates those in the range. For most watches there are none. */
    private Span span() {
        var existing = span;
        if (existing == null) {
            existing = range.isSingle() || hasManyRecords() ? spanInIndex() : new Span(0, END - 1);
            span = existing;
        }
        return existing;
    }

    private boolean hasManyRecords() {
        try (var records = source.backend.scan(
                Bucket.KEY, RevisionKeys.put(revision, MAX_PAGE_RECORDS), RevisionKeys.start(revision + 1))) {
            return records.next();
        }
    }

    private Span spanInIndex() {
        int first = END;
        int last = -1;
        for (var keys = source.index.slice(range).ascending(); keys.next(); ) {
            var history = keys.history();
            for (int at = history.find(revision); at >= 0 && history.main(at) == revision; at--) {
                first = Math.min(first, history.sub(at));
                last = Math.max(last, history.sub(at));
            }
        }
        // A compaction at exactly this revision keeps its tombstone records, but removes them from the index.
        return source.compactedRevision() >= revision ? new Span(0, END - 1) : new Span(first, last);
    }

    /** Returns the events of these changes, with {@code prev_kv} if the reader was opened for that. */
    public List<Event> events(List<Change> changes) {
        var selection = new RangeSelection();
        for (var change : changes) {
            var previous = previous(change.event());
            if (previous != null) selection.add(previous.main(), previous.sub(), previous.bytes());
        }
        var previous = txn.fetch(selection).iterator();
        var events = new ArrayList<Event>(changes.size());
        for (var change : changes) {
            var event = change.event();
            boolean complete = change.sizeBytes() == event.getSerializedSize();
            events.add(
                    complete
                            ? event
                            : event.toBuilder().setPrevKv(previous.next()).build());
        }
        return events;
    }

    private record RecordRef(long main, int sub, int bytes) {}

    private int previousFieldBytes(Event event) {
        var record = previous(event);
        if (record == null) return 0;
        return CodedOutputStream.computeUInt32Size(Event.PREV_KV_FIELD_NUMBER, record.bytes()) + record.bytes();
    }

    private @Nullable RecordRef previous(Event event) {
        if (!withPrevious || event.getKv().getCreateRevision() == revision) return null;
        var history = source.index.get(event.getKv().getKey().toByteArray());
        int at = history == null ? -1 : history.find(revision - 1);
        if (history == null || at < 0 || history.isTombstone(at)) return null;
        return new RecordRef(history.main(at), history.sub(at), history.recordBytes(at));
    }

    @Override
    public void close() {
        txn.close();
    }
}
