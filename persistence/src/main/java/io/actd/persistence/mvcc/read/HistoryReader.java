package io.actd.persistence.mvcc.read;

import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Reads past events in pages (spec W-11, W-14), and their previous key-values (spec W-12). A page may end inside a
 * revision, so its memory does not depend on the size of any revision. It can be read again with the same result.
 *
 * <p>Thread-safe. Reads block, and throw {@link ReadCompactedException} as described in {@link ReadTxn}.
 */
public final class HistoryReader implements AutoCloseable {
    // A page also ends after it has scanned this much, even if none of the events were wanted.
    private static final int MAX_SCANNED_RECORDS = 4096;
    private static final int MAX_SCANNED_BYTES = 4 << 20;

    /** An event without {@code prev_kv}, with its sub revision and the size that the caller has assigned to it. */
    public record Change(int sub, Event event, long bytes) {}

    /** The changes between two points. */
    public record Span(ReadRevision from, ReadRevision to) {
        /** Returns the span of these revisions, both inclusive. */
        public static Span of(long first, long last) {
            return new Span(ReadRevision.before(first), ReadRevision.before(last + 1));
        }

        /** Returns the span of these sub revisions of one revision, both inclusive. */
        public static Span within(long revision, int firstSub, int lastSub) {
            return new Span(new ReadRevision(revision, firstSub), new ReadRevision(revision, lastSub + 1));
        }

        /** Returns true if no change can lie between the points. */
        public boolean isEmpty() {
            return !from.isBefore(to);
        }
    }

    /**
     * The first changes of a span.
     *
     * @param changes oldest first; may be empty even if more follow
     * @param rest the part of the span that is not read yet
     */
    public record Page(List<Change> changes, Span rest) {
        /** Groups the events by revision, and leaves out a revision inside which the page ends. */
        public List<RevisionEvents> revisions() {
            var revisions = new ArrayList<RevisionEvents>();
            for (var change : changes) {
                long revision = change.event.getKv().getModRevision();
                if (revision > rest.from.complete()) break;
                if (revisions.isEmpty() || revisions.getLast().revision() != revision) {
                    revisions.add(new RevisionEvents(revision, new ArrayList<>()));
                }
                revisions.getLast().events().add(change.event);
            }
            return revisions;
        }
    }

    private final ReadTxn txn;
    private final boolean prevKv;

    HistoryReader(StoreReader reader, long from, boolean prevKv) {
        this.txn = reader.optimisticRead(prevKv && from > reader.compactedRevision.getAsLong() ? from - 1 : from);
        this.prevKv = prevKv;
    }

    /** Makes compactions wait for this reader as for {@link StoreReader#read}. Only then must it be closed. */
    public void pin() {
        txn.pin();
    }

    /**
     * Reads the first changes of a span: as many as fit into {@code maxBytes}, or a single larger one.
     *
     * @param span between the revision for which this reader was opened and the store's revision
     * @param size returns the bytes that an event counts, or 0 to leave it out
     */
    public Page read(Span span, ToLongFunction<Event> size, long maxBytes) {
        var changes = new ArrayList<Change>();
        var end = txn.validated(span).isEmpty() ? span.from : readInto(changes, span, size, maxBytes);
        return txn.validated(new Page(changes, new Span(end, span.to)));
    }

    /** Returns the point up to which it has read. */
    private ReadRevision readInto(List<Change> changes, Span span, ToLongFunction<Event> size, long maxBytes) {
        long leftBytes = maxBytes;
        long scannedBytes = 0;
        try (var records = scan(span.from, span.to)) {
            for (int scanned = 0; records.next(); scanned++) {
                var key = records.key();
                if (scanned == MAX_SCANNED_RECORDS || scannedBytes >= MAX_SCANNED_BYTES) {
                    return ReadRevision.before(key);
                }
                var record = records.value();
                scannedBytes += (long) key.length + record.length;
                var event = KeyValueDecoder.event(key, KeyValueDecoder.parse(record));
                // --bump-revision leaves a placeholder record without a key.
                long bytes = event.getKv().getKey().isEmpty() ? 0 : size.applyAsLong(event);
                if (bytes == 0) continue;
                if (bytes > leftBytes && !changes.isEmpty()) return ReadRevision.before(key);
                leftBytes -= bytes;
                changes.add(new Change(RevisionKeys.sub(key), event, bytes));
            }
        }
        return span.to;
    }

    private Backend.Cursor scan(ReadRevision from, ReadRevision to) {
        return txn.reader.records.backend().scan(Bucket.KEY, from.recordKey(), to.recordKey());
    }

    /**
     * Returns a span that contains the changes of one revision to a key range. If the revision has many records, the
     * index locates them. For most watches there are none.
     */
    public Span locate(long revision, KeyRange range) {
        var whole = Span.of(revision, revision);
        if (!range.isSingle()) {
            try (var tail = scan(new ReadRevision(revision, MAX_SCANNED_RECORDS), whole.to)) {
                if (!tail.next()) return whole;
            }
        }
        int first = Integer.MAX_VALUE;
        int last = -1;
        for (var keys = txn.reader.index.slice(range).ascending(); keys.next(); ) {
            var history = keys.history();
            for (int at = history.find(revision); at >= 0 && history.main(at) == revision; at--) {
                first = Math.min(first, history.sub(at));
                last = Math.max(last, history.sub(at));
            }
        }
        // A compaction at exactly this revision keeps its tombstone records, but removes them from the index.
        return txn.reader.compactedRevision.getAsLong() >= revision ? whole : Span.within(revision, first, last);
    }

    /**
     * Returns the encoded size of an event as {@link #withPrevious} returns it. Reads only the index, and is not
     * validated.
     */
    public int sizeWithPrevious(Event event) {
        var previous = new RangeSelection();
        if (!selectPrevious(event, previous)) return event.getSerializedSize();
        int bytes = previous.recordBytes(0);
        return event.getSerializedSize()
                + CodedOutputStream.computeUInt32Size(Event.PREV_KV_FIELD_NUMBER, bytes)
                + bytes;
    }

    /** Returns the events with their {@code prev_kv}, if the reader was opened for that. */
    public List<Event> withPrevious(List<Event> events) {
        return withPrevious(events, txn);
    }

    /**
     * Like {@link #withPrevious(List)}, but does not block.
     *
     * @throws CacheMissException if a previous key-value is not cached
     */
    public List<Event> withCachedPrevious(List<Event> events) {
        return withPrevious(events, txn.reader.cachedRead(txn.oldestRevision));
    }

    private List<Event> withPrevious(List<Event> events, ReadTxn records) {
        var selection = new RangeSelection();
        // A replaced value would displace a current one. Streams share the previous values of puts in another way.
        selection.fillsCache = events.stream().anyMatch(event -> event.getType() == Event.EventType.DELETE);
        var found = new boolean[events.size()];
        for (int i = 0; i < found.length; i++) found[i] = selectPrevious(events.get(i), selection);
        var previous = records.fetch(selection).iterator();
        var complete = new ArrayList<>(events);
        for (int i = 0; i < found.length; i++) {
            if (found[i]) {
                complete.set(
                        i, events.get(i).toBuilder().setPrevKv(previous.next()).build());
            }
        }
        return complete;
    }

    private boolean selectPrevious(Event event, RangeSelection selection) {
        var kv = event.getKv();
        long revision = kv.getModRevision();
        if (!prevKv || revision <= txn.oldestRevision || revision == kv.getCreateRevision()) return false;
        return selection.addIfLive(txn.reader.index.get(kv.getKey().toByteArray()), ReadRevision.of(revision - 1));
    }

    @Override
    public void close() {
        txn.close();
    }
}
