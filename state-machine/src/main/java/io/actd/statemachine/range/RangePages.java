package io.actd.statemachine.range;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.persistence.mvcc.read.ReadCost;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of a RangeStream: pages of one range at one revision (spec RS-4). One thread at a time; must be closed.
 */
public final class RangePages implements AutoCloseable {
    /** The chunks that a slow client retains: the message, its encoding, and the chunk before it in the connection. */
    private static final int RETAINED_CHUNKS = 3;
    /** A chunk has about this fraction of the memory for responses, so that many streams can run at the same time. */
    private static final int CHUNKS_PER_SHARE = 128;

    /** Each chunk passes three threads, and has a fixed cost in the client too. */
    private static final int CHUNK_BYTES = 768 << 10;

    private final Supplier<MvccStore> stores;
    private final ResponseHeaders headers;
    private final MemoryBudgets.Reservation memory;
    private final long chunkBytes;
    /** The request for the key-values that are not sent yet. */
    private final RangeRequest.Builder rest;
    /** Header and count belong to the last chunk, but are those of the first page (spec H-2, RS-3). */
    private @Nullable RangeResponse first;

    /** Holds the whole result if that is not in key order. */
    private @Nullable RangeScan sorted;

    private long sortedBytes;

    /** The key-values that the chunks so far have contained. */
    private long sent;

    private boolean finished;
    /** The array of a page that was sent. */
    private final AtomicReference<byte @Nullable []> spare = new AtomicReference<>();

    /**
     * Creates the pages of a range, without reading any.
     *
     * @param stores supplies the current store, which an installed snapshot may replace between two chunks
     * @param request a valid request without filters (spec RS-2) that is not in descending order
     * @param maxChunkBytes a chunk ends with the key-value that exceeds this, or sooner (spec RS-6)
     */
    public RangePages(
            Supplier<MvccStore> stores,
            ResponseHeaders headers,
            RangeRequest request,
            MemoryBudgets.Reservation memory,
            long maxChunkBytes) {
        this.stores = stores;
        this.headers = headers;
        this.rest = request.toBuilder();
        this.memory = memory;
        this.chunkBytes = Math.min(Math.min(maxChunkBytes, CHUNK_BYTES), memory.limitBytes() / CHUNKS_PER_SHARE);
    }

    /** Returns whether {@link #reserve} has to read and sort the range (spec RS-9). */
    public static boolean needsSorting(RangeRequest request) {
        return !RangeScan.isByKey(request) && !request.getCountOnly();
    }

    /**
     * Reserves the memory for the largest chunk, so that the stream does not run out of it halfway. Takes a pass over
     * the index, or over the key-values if they {@link #needsSorting need sorting}.
     *
     * @throws RequestException as {@link #next} does; if there is not enough memory, the call may be repeated
     */
    public void reserve() {
        if (rest.getCountOnly()) return;
        if (needsSorting(rest.build())) {
            sorted = withStore(this::sort);
            return;
        }
        var cost = cost(stores.get(), Long.MAX_VALUE);
        long stored = Math.min(cost.bytes(), chunkBytes + cost.maxRecordBytes()) + RangeSelection.MIN_KEY_BYTES;
        reserveChunks(stored + stored / 32); // with the tags and lengths of the encoding
    }

    private void reserveChunks(long bytesEach) {
        EtcdError.TOO_MANY_REQUESTS.throwIf(!memory.tryGrowTo(sortedBytes + RETAINED_CHUNKS * bytesEach));
    }

    private ReadCost cost(MvccStore store, long maxBytes) {
        return RangeScan.cost(
                store, DeferredResponse.Read.of(rest.build(), ReadRevision.of(store.revision())), maxBytes);
    }

    /**
     * Returns the next chunk, or null at the end. Call {@link #reserve} first. Blocking I/O.
     *
     * @throws RequestException if the revision is not available, there is no memory for the chunk, or the store is
     *     closed
     */
    public @Nullable Page next() {
        if (finished) return null;
        var scan = sorted;
        return scan == null ? withStore(this::read) : nextSorted(scan);
    }

    private <T> T withStore(Function<MvccStore, T> read) {
        while (true) {
            var store = stores.get();
            try {
                return read.apply(store);
            } catch (ReadCompactedException e) {
                // The next attempt reads at a newer revision, or reports the compaction.
            } catch (BackendClosedException e) {
                if (store == stores.get()) throw new RequestException(EtcdError.STOPPED);
            }
        }
    }

    private RangeScan sort(MvccStore store) {
        sortedBytes = 0;
        var deferred = DeferredResponse.ofRange(store, rest.build(), headers);
        var scan = scan(store, deferred);
        var size = scan.measure();
        first = scan.summarize(((RangeResponse) deferred.skeleton()).toBuilder())
                .build();
        scan.loadValues();
        long largestChunkBytes = Math.min(size.fieldBytes(), chunkBytes + size.maxRecordBytes());
        reserveChunks(largestChunkBytes);
        memory.tryResize(sortedBytes + RETAINED_CHUNKS * largestChunkBytes); // a sort with a limit has held more
        scan.rewind(size);
        return scan;
    }

    private RangeScan scan(MvccStore store, DeferredResponse deferred) {
        var read = Objects.requireNonNull(deferred.reads().getFirst());
        return new RangeScan(store.reader().optimisticRead(read.revision().complete()), read, moreBytes -> {
            sortedBytes += moreBytes;
            reserveChunks(0);
        });
    }

    private Page nextSorted(RangeScan scan) {
        var keyValues = scan.nextEncoded(RangeResponse.KVS_FIELD_NUMBER, Math.max(1, chunkBytes));
        finished = !scan.hasUnsent();
        return new Page(
                finished ? Encoding.concat(List.of(keyValues, Encoding.of(Objects.requireNonNull(first)))) : keyValues);
    }

    /** Changes nothing if it throws. */
    private Page read(MvccStore store) {
        long limit =
                rest.getCountOnly() ? 1 : Math.max(1, cost(store, chunkBytes).keyValues());
        var deferred =
                DeferredResponse.ofRange(store, rest.clone().setLimit(limit).build(), headers);
        var scan = scan(store, deferred);
        var keyValues = scan.encode(RangeResponse.KVS_FIELD_NUMBER, Long.MAX_VALUE);
        // Only the first page counts the keys, because that takes longer with each key that is created or deleted
        // meanwhile.
        var whole = first != null
                ? first
                : scan.summarize(((RangeResponse) deferred.skeleton()).toBuilder())
                        .build();
        boolean more = !rest.getCountOnly() && sent + limit < whole.getCount();
        boolean last = !more || limit == rest.getLimit();
        reserveChunks(Math.max(keyValues.length(), rest.getCountOnly() ? 0 : limit * RangeSelection.MIN_KEY_BYTES));
        var end = last ? whole.toBuilder().setMore(more).build() : RangeResponse.getDefaultInstance();
        var page = new Page(Encoding.concat(List.of(keyValues, Encoding.of(end))));

        sent += limit;
        first = whole;
        finished = last;
        if (last) return page;
        rest.setKey(scan.remaining().key());
        if (rest.getLimit() > 0) rest.setLimit(rest.getLimit() - limit);
        if (rest.getRevision() <= 0) rest.setRevision(whole.getHeader().getRevision());
        return page;
    }

    /** One chunk, as an encoded {@link RangeResponse}. One thread at a time. */
    public final class Page {
        private final int sizeBytes;
        private byte @Nullable [] bytes;
        private @Nullable RangeResponse decoded;

        private Page(Encoding content) {
            sizeBytes = content.length();
            var array = spare.getAndSet(null);
            bytes = array != null && array.length >= sizeBytes ? array : new byte[sizeBytes];
            content.writeTo(ByteBuffer.wrap(bytes));
        }

        /** Returns the length of the encoding. */
        public int sizeBytes() {
            return sizeBytes;
        }

        /** Returns the bytes. Once they are written, a later page reuses their array, and this one must not be used. */
        public Encoding encoding() {
            if (decoded != null) return Encoding.of(decoded);
            return new Encoding(sizeBytes, buffer -> {
                buffer.put(Objects.requireNonNull(bytes), 0, sizeBytes);
                spare.set(bytes);
                bytes = null;
            });
        }

        /** Returns the chunk as a message, and drops its bytes. */
        public RangeResponse decode() {
            if (decoded == null) {
                decoded = UncheckedIo.get(
                        () -> RangeResponse.parser().parseFrom(Objects.requireNonNull(bytes), 0, sizeBytes));
            }
            bytes = null;
            return decoded;
        }
    }

    @Override
    public void close() {
        finished = true;
        sorted = null;
        spare.set(null);
        memory.close();
    }
}
