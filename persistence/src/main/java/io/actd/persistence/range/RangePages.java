package io.actd.persistence.range;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The chunks of a RangeStream: pages of one range at one revision (spec RS-4). One thread at a time; must be closed. */
public final class RangePages implements AutoCloseable {
    /** The chunks that a slow client retains: the message, its encoding, and the chunk before it in the connection. */
    private static final int RETAINED_CHUNKS = 3;
    /** A chunk has about this fraction of the memory for responses, so that many streams can run at the same time. */
    private static final int CHUNKS_PER_SHARE = 128;

    /** Larger chunks are slower, because their copies do not stay in the CPU's cache. */
    private static final int CHUNK_BYTES = 128 << 10;

    private final Supplier<MvccStore> stores;
    private final ResponseHeaders headers;
    private final MemoryBudgets.Reservation memory;
    private final long chunkBytes;
    /** The request for the key-values that are not sent yet. */
    private final RangeRequest.Builder rest;
    /** Header and count belong to the last chunk, but are those of the first page (spec H-2, RS-3). */
    private @Nullable RangeResponse first;

    private boolean finished;

    /**
     * Reads nothing yet.
     *
     * @param stores supplies the current store, which an installed snapshot may replace between two chunks
     * @param request a valid request without filters (spec RS-2); chunks are in key order, whatever its sort target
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
        this.rest = request.toBuilder().clearSortOrder().clearSortTarget();
        this.memory = memory;
        this.chunkBytes = Math.min(Math.min(maxChunkBytes, CHUNK_BYTES), memory.limitBytes() / CHUNKS_PER_SHARE);
    }

    /**
     * Reserves the memory for the largest chunk, so that the stream does not run out of it halfway. Takes a pass over the index.
     *
     * @throws RequestException if there is not enough; the call may be repeated
     */
    public void reserve() {
        if (rest.getCountOnly()) return;
        var store = stores.get();
        var cost = store.readCost(
                KeyRange.of(rest.getKey(), rest.getRangeEnd()), revisionIn(store), rest.getLimit(), Long.MAX_VALUE);
        long stored = Math.min(cost.bytes(), chunkBytes + cost.maxRecordBytes()) + MvccStore.MIN_KEY_COST_BYTES;
        reserveChunks(stored + stored / 32); // with the tags and lengths of the encoding
    }

    private void reserveChunks(long bytesEach) {
        EtcdError.TOO_MANY_REQUESTS.throwIf(!memory.tryGrowTo(RETAINED_CHUNKS * bytesEach));
    }

    private ReadRevision revisionIn(MvccStore store) {
        return ReadRevision.of(rest.getRevision() > 0 ? rest.getRevision() : store.revision());
    }

    /**
     * Returns the next chunk, or null at the end. Blocking I/O.
     *
     * @throws RequestException if the revision is not available, there is no memory for the chunk, or the store is closed
     */
    public @Nullable RangeResponse next() {
        if (finished) return null;
        var range = KeyRange.of(rest.getKey(), rest.getRangeEnd());
        var page = read(range);
        long pageBytes = Math.max(page.getSerializedSize(), (long) page.getKvsCount() * MvccStore.MIN_KEY_COST_BYTES);
        reserveChunks(pageBytes);
        if (first == null) first = page.toBuilder().clearKvs().build();
        finished = !page.getMore() || page.getKvsCount() == rest.getLimit();
        if (finished)
            return page.toBuilder()
                    .setHeader(first.getHeader())
                    .setCount(first.getCount())
                    .build();
        rest.setKey(range.after(page.getKvsList().getLast().getKey()).key());
        if (rest.getLimit() > 0) rest.setLimit(rest.getLimit() - page.getKvsCount());
        if (rest.getRevision() <= 0) rest.setRevision(first.getHeader().getRevision());
        return RangeResponse.newBuilder().addAllKvs(page.getKvsList()).build();
    }

    private RangeResponse read(KeyRange range) {
        while (true) {
            var store = stores.get();
            long limit = store.readCost(range, revisionIn(store), rest.getLimit(), chunkBytes)
                    .keyValues();
            var page = rest.clone().setLimit(Math.max(1, limit)).build();
            try {
                return (RangeResponse)
                        DeferredResponse.ofRange(store, page, headers).readAll();
            } catch (ReadCompactedException e) {
                // The next attempt reads at a newer revision, or reports the compaction.
            } catch (BackendClosedException e) {
                if (store == stores.get()) throw new RequestException(EtcdError.STOPPED);
            }
        }
    }

    @Override
    public void close() {
        memory.close();
    }
}
