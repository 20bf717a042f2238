package io.actd.statemachine.range;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.CacheMissException;
import io.actd.persistence.mvcc.read.ReadCost;
import io.actd.persistence.mvcc.read.ReadTxn;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnResponse;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Range, Put, DeleteRange or Txn response whose key-values are still in the store. Its size depends only on the
 * request. Every member creates it when it applies a command; only the member whose client waits reads it.
 *
 * @param skeleton the response without its key-values, counts and {@code more} flags
 * @param reads one for each Range, Put and DeleteRange, in the order in which they run; null if its response has no
 *     key-values
 */
@ExtensionApi
public record DeferredResponse(MvccStore store, Message skeleton, List<@Nullable Read> reads) {
    /**
     * Up to this {@link ReadCost cost}, a response is built in memory, on a thread that is shared with other requests.
     */
    private static final long SMALL_BYTES = 512 << 10;

    private static final int MAX_POINT_READS = 4;

    /** Counting the keys of a range may take a pass over the index, however few of them are read. */
    private static final int MAX_SMALL_RANGES = 128;

    /**
     * The source of the key-values of one operation. Previous key-values are a range at the point before the change.
     */
    public record Read(RangeRequest request, ReadRevision revision) {
        /** Returns the read of the key-values that a change replaces or deletes. */
        public static Read previous(ByteString key, ByteString rangeEnd, ReadRevision beforeChange) {
            return new Read(
                    RangeRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd).build(), beforeChange);
        }

        /** Returns the read at the point that has these parts of a {@link ReadRevision}. */
        public static Read at(long main, int subLimit, RangeRequest request) {
            return new Read(request, new ReadRevision(main, subLimit));
        }

        /** Reads at the request's revision, or at {@code present} if it has none. */
        public static Read of(RangeRequest request, ReadRevision present) {
            return new Read(request, request.getRevision() > 0 ? ReadRevision.of(request.getRevision()) : present);
        }

        /** Returns the keys that the request selects. */
        public KeyRange range() {
            return KeyRange.of(request.getKey(), request.getRangeEnd());
        }
    }

    /**
     * Returns whether the reads cost at most {@link #SMALL_BYTES} together, apart from the first single key. Visits a
     * bounded part of the index.
     */
    public static boolean isSmall(MvccStore store, List<? extends @Nullable Read> reads) {
        long left = SMALL_BYTES;
        boolean singleKey = false;
        int ranges = 0;
        for (var read : reads) {
            if (read == null) continue;
            if (!read.range().isSingle() && ++ranges > MAX_SMALL_RANGES) return false;
            if (read.request().getCountOnly()) continue;
            if (!singleKey && read.range().isSingle()) {
                singleKey = true;
                continue;
            }
            left -= RangeScan.cost(store, read, left).bytes();
            if (left < 0) return false;
        }
        return true;
    }

    /**
     * Returns the response to a valid Range, at the store's current revision unless the request names one. Reads no
     * key-values.
     *
     * @throws RequestException if the requested revision is compacted or in the future
     */
    public static DeferredResponse ofRange(MvccStore store, RangeRequest request, ResponseHeaders headers) {
        store.operations().recordRead(1);
        RequestException.throwIfError(store.checkRevision(request.getRevision()));
        long revision = store.revision();
        var skeleton = RangeResponse.newBuilder().setHeader(headers.at(revision));
        return new DeferredResponse(
                store, skeleton.build(), Collections.singletonList(Read.of(request, ReadRevision.of(revision))));
    }

    /**
     * Protects the revisions of the response from compaction and returns its reader, which must be closed. Reads
     * nothing yet. For a write, call it before the next entry is applied, which may be a compaction.
     *
     * @param memory the reader grows it as needed, and closes it
     * @throws io.actd.persistence.mvcc.read.ReadCompactedException if a compaction has been accepted above one of its
     *     revisions
     */
    public ResponseReader open(MemoryBudgets.Reservation memory) {
        return new ResponseReader(this, store.reader().read(oldestRevision()), memory);
    }

    private long oldestRevision() {
        long oldest = Long.MAX_VALUE;
        for (var read : reads) {
            if (read != null) oldest = Math.min(oldest, read.revision().complete());
        }
        return oldest;
    }

    /** Returns whether the response is small enough for {@link #readAll()}. */
    public boolean isSmall() {
        return isSmall(store, reads);
    }

    /** Estimates the size of the key-values of a {@link #isSmall small} response from the index. */
    public long estimatedBytes() {
        long bytes = 0;
        for (var read : reads) {
            if (read == null || read.request().getCountOnly()) continue;
            bytes += RangeScan.cost(store, read, SMALL_BYTES).bytes();
        }
        return bytes;
    }

    /**
     * Reads the whole response into memory without a limit, so it must be known to be small. Blocking I/O.
     *
     * @throws io.actd.persistence.mvcc.read.ReadCompactedException if a compaction has passed one of its revisions; a
     *     new attempt at the request reads at a newer revision, or reports the compaction
     */
    public Message readAll() {
        return readAll(store.reader().optimisticRead(oldestRevision()));
    }

    /** Returns whether the response has only a few single keys. */
    public boolean isPointRead() {
        int keys = 0;
        for (var read : reads) {
            if (read != null && (!read.range().isSingle() || ++keys > MAX_POINT_READS)) return false;
        }
        return true;
    }

    /**
     * Returns whether the response is large, and must be filtered, sorted or reduced to its keys to learn its length.
     */
    public boolean needsTwoPasses() {
        return reads.stream().anyMatch(read -> read != null && !RangeScan.isAsStored(read.request())) && !isSmall();
    }

    /** Returns whether a compaction or an installed snapshot has made the response unreadable. */
    public boolean isOutdated(MvccStore current) {
        return store != current || oldestRevision() < store.compactedRevision();
    }

    /** Like {@link #readAll()} for a point read of small, cached records; otherwise returns null. Does not block. */
    public @Nullable Message readIfCached() {
        try {
            return isPointRead() ? readAll(store.reader().cachedRead(oldestRevision())) : null;
        } catch (CacheMissException e) {
            return null;
        }
    }

    Message readAll(ReadTxn txn) {
        return complete(skeleton, reads.iterator(), txn);
    }

    private static Message complete(Message response, Iterator<@Nullable Read> reads, ReadTxn txn) {
        if (response instanceof TxnResponse nested) {
            var whole = nested.toBuilder().clearResponses();
            for (var op : nested.getResponsesList()) {
                var field = ResponseOp.getDescriptor()
                        .findFieldByNumber(op.getResponseCase().getNumber());
                var inner = complete((Message) op.getField(field), reads, txn);
                whole.addResponses(ResponseOp.newBuilder().setField(field, inner));
            }
            return whole.build();
        }
        var read = reads.next();
        if (read == null) return response;
        var scan = new RangeScan(txn, read, bytes -> {});
        var kvs = scan.readAll();
        if (response instanceof RangeResponse range) {
            return scan.summarize(RangeResponse.newBuilder()
                            .setHeader(range.getHeader())
                            .addAllKvs(kvs))
                    .build();
        }
        if (kvs.isEmpty()) return response;
        return response instanceof PutResponse put
                ? put.toBuilder().setPrevKv(kvs.getFirst()).build()
                : ((DeleteRangeResponse) response)
                        .toBuilder().addAllPrevKvs(kvs).build();
    }
}
