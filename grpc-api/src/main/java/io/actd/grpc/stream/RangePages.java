package io.actd.grpc.stream;

import com.google.protobuf.ByteString;
import io.actd.grpc.call.RpcException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.persistence.state.StateMachine;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import org.jspecify.annotations.Nullable;

/** The chunks of a RangeStream: pages of one range at one revision (spec RS-4). One thread at a time; must be closed. */
final class RangePages {
    /** The chunks that a slow client retains: the message, its encoding, and the chunk before it in the connection. */
    private static final int RETAINED_CHUNKS = 3;
    /** A chunk has about this fraction of the memory for responses, so that many streams can run at the same time. */
    private static final int CHUNKS_PER_SHARE = 128;

    /** Larger chunks are slower, because their copies do not stay in the CPU's cache. */
    private static final int CHUNK_BYTES = 128 << 10;

    private final StateMachine state;
    private final RangeRequest request;
    private final MemoryBudgets.Reservation memory;
    private final long chunkBytes;
    private ByteString from;
    private long sent;
    /** Header and count belong to the last chunk, but are those of the first page (spec H-2, RS-3). */
    private @Nullable RangeResponse first;

    private boolean finished;

    /** @param maxChunkBytes a chunk ends with the key-value that exceeds this, or sooner (spec RS-6) */
    RangePages(StateMachine state, RangeRequest request, MemoryBudgets.Share share, long maxChunkBytes) {
        this.state = state;
        this.request = request;
        this.memory = share.reserve();
        this.chunkBytes = Math.min(Math.min(maxChunkBytes, CHUNK_BYTES), share.limitBytes() / CHUNKS_PER_SHARE);
        this.from = request.getKey();
    }

    /** The next chunk; null at the end. Throws {@link RpcException} if the revision is gone, or there is no memory for the chunk. */
    @Nullable
    RangeResponse next() {
        if (finished) return null;
        var page = read();
        long pageBytes = Math.max(page.getSerializedSize(), (long) page.getKvsCount() * MvccStore.MIN_KEY_COST_BYTES);
        if (!memory.tryResize(Math.max(memory.bytes(), RETAINED_CHUNKS * pageBytes))) {
            throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        }
        if (first == null) first = page.toBuilder().clearKvs().build();
        sent += page.getKvsCount();
        boolean limitReached = request.getLimit() > 0 && sent >= request.getLimit();
        finished = !page.getMore() || limitReached;
        var chunk = RangeResponse.newBuilder().addAllKvs(page.getKvsList());
        if (finished) {
            chunk.setHeader(first.getHeader())
                    .setCount(first.getCount())
                    .setMore(limitReached && first.getCount() > sent);
        } else {
            from = remainder()
                    .after(page.getKvs(page.getKvsCount() - 1).getKey())
                    .key();
        }
        return chunk.build();
    }

    private KeyRange remainder() {
        return KeyRange.of(from, request.getRangeEnd());
    }

    private RangeResponse read() {
        long revision = request.getRevision() > 0 || first == null
                ? request.getRevision()
                : first.getHeader().getRevision();
        var store = state.store();
        var at = ReadRevision.of(revision > 0 ? revision : store.revision());
        var cost = store.readCost(remainder(), at, request.getLimit() - sent, chunkBytes);
        var page = request.toBuilder()
                .setKey(from)
                .setLimit(Math.max(1, cost.keyValues()))
                .setRevision(revision);
        return switch (state.reader().range(page.build())) {
            case Outcome.Success ok -> (RangeResponse) ok.response();
            case Outcome.Failure rejected -> throw new RpcException(rejected.error());
        };
    }

    void close() {
        memory.close();
    }
}
