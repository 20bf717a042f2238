package io.actd.actors.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.read.CacheMissException;
import io.actd.persistence.mvcc.read.HistoryReader;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A watch as its client requested it.
 *
 * @param id unique among the watches of its stream
 * @param startRevision first revision to send; 0 for events from now on (spec W-5)
 * @param puts false with filter NOPUT (spec W-13)
 * @param deletes false with filter NODELETE
 */
record WatchSpec(
        long id,
        KeyRange range,
        long startRevision,
        boolean puts,
        boolean deletes,
        boolean prevKv,
        boolean progressNotify,
        boolean fragment) {
    /** The ID in the response to a rejected create request (spec W-8), so no watch may use it. */
    static final long NO_ID = -1;

    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    /**
     * Returns the first error in the order of spec W-8, or null if the watch can be created.
     *
     * @param authorize returns the error if the client may not read a range, or null if it may
     */
    static @Nullable EtcdError validate(
            WatchCreateRequest create, Function<RangeRequest, @Nullable EtcdError> authorize, LongPredicate inUse) {
        if (create.getStartRevision() < 0) return EtcdError.COMPACTED;
        var range = rangeOf(create);
        var read = RangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
        var forbidden = authorize.apply(read.build()); // spec A-26
        if (forbidden != null) return forbidden;
        if (!range.isSingle() && !range.isOpen() && !range.contains(range.key())) return EtcdError.WATCH_RANGE_EMPTY;
        long id = create.getWatchId();
        // Spec leases.md: an explicit -1 would be indistinguishable from a rejection.
        if (id == NO_ID || (id != 0 && inUse.test(id))) return EtcdError.WATCH_DUPLICATE_ID;
        return null;
    }

    static WatchSpec of(WatchCreateRequest create, long id) {
        // Unknown filter numbers are ignored (spec W-10).
        var filters = create.getFiltersList();
        return new WatchSpec(
                id,
                rangeOf(create),
                create.getStartRevision(),
                !filters.contains(FilterType.NOPUT),
                !filters.contains(FilterType.NODELETE),
                create.getPrevKv(),
                create.getProgressNotify(),
                create.getFragment());
    }

    /** Returns the keys to watch. An empty key is the lowest key (spec W-3). */
    private static KeyRange rangeOf(WatchCreateRequest create) {
        return KeyRange.of(create.getKey().isEmpty() ? ZERO : create.getKey(), create.getRangeEnd());
    }

    /**
     * Applies the filters to events of one revision inside the range, and adds previous key-values if requested. May
     * read the store.
     */
    List<Event> select(List<Event> events, long revision, MvccStore store) {
        return select(events, selected -> store.reader().history(revision, true).withPrevious(selected));
    }

    /** Like {@link #select}, but returns null instead of reading the disk. */
    @Nullable
    List<Event> selectCached(List<Event> events, long revision, MvccStore store) {
        try {
            return select(
                    events, selected -> store.reader().history(revision, true).withCachedPrevious(selected));
        } catch (CacheMissException e) {
            return null;
        }
    }

    private List<Event> select(List<Event> events, UnaryOperator<List<Event>> addPrevious) {
        var selected = isFiltered() ? events.stream().filter(this::wants).toList() : events;
        try {
            return prevKv ? addPrevious.apply(selected) : selected;
        } catch (ReadCompactedException e) {
            return selected; // spec W-12
        }
    }

    boolean isFiltered() {
        return !puts || !deletes;
    }

    /** Returns whether the event passes the filters of the watch (spec W-13). */
    private boolean wants(Event event) {
        return event.getType() == Event.EventType.PUT ? puts : deletes;
    }

    /** Returns the heap usage of the result of {@link #select}, without reading any value. */
    long heapBytes(List<Event> events, long revision, MvccStore store) {
        var history = prevKv ? store.reader().history(revision, true) : null;
        long bytes = 0;
        for (var event : events) {
            if (!wants(event)) continue;
            bytes += RevisionEvents.EVENT_OVERHEAD_BYTES;
            bytes += history == null ? event.getSerializedSize() : history.sizeWithPrevious(event);
        }
        return bytes;
    }

    /** Returns the bytes that an event adds to a response, which is 0 if this watch does not get it. */
    long fieldBytes(Event event, HistoryReader history) {
        if (!wants(event) || !range.contains(event.getKv().getKey())) return 0;
        long bytes = history.sizeWithPrevious(event);
        return CodedOutputStream.computeUInt64Size(WatchResponse.EVENTS_FIELD_NUMBER, bytes) + bytes;
    }
}
