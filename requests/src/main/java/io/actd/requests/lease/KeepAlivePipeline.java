package io.actd.requests.lease;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.requests.Call;
import io.actd.requests.Limit;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.Shared;
import io.actd.requests.StreamHandler;
import io.actd.requests.StreamOperation;
import io.actd.requests.StreamTransport;
import java.util.ArrayList;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Renews the leases of one stream concurrently, so that they share a confirmation of the leader, and writes the
 * outcomes in the order of the requests (spec L-10).
 *
 * <p>It takes its parallelism from a memory budget: without memory the stream slows down to one request at a time, and
 * does not fail. An error also waits for the responses before it (spec L-15).
 */
final class KeepAlivePipeline extends StreamHandler<LeaseKeepAliveRequest> {
    /** The heap of a renewal, from its request until its response is written. */
    private static final long RENEWAL_BYTES = 768;

    /** The connections that have a stream for free. Each gets one, so that no lack of memory makes a lease expire. */
    private static final Shared<Set<Object>> WITH_FREE_STREAM =
            new Shared<>(processor -> ConcurrentHashMap.newKeySet());

    /** Covers the stream with one renewal. */
    private final MemoryBudgets.Reservation streamMemory;

    private final MemoryBudgets.Reservation renewalMemory;

    /** Linked, so that it shrinks again after a burst. */
    private final Queue<CompletableFuture<Message>> pending = new LinkedBlockingQueue<>();

    private boolean free;
    private @Nullable CompletableFuture<Message> awaited;

    /** The number of responses in the pending write. */
    private int writing;

    KeepAlivePipeline(Call call, StreamTransport<LeaseKeepAliveRequest> transport) {
        super(call, transport);
        this.streamMemory = call.reserve(MemoryBudgets.Budget.LONG_LIVED, Limit.OPEN_CALLS);
        this.renewalMemory = call.memory(MemoryBudgets.Budget.RENEWALS).reserve();
    }

    @Override
    protected void onStart() {
        free = WITH_FREE_STREAM.get(call).add(call.caller().connection());
        advance();
    }

    @Override
    protected void onRequest(LeaseKeepAliveRequest request) {
        if (free || streamMemory.tryGrowTo(StreamOperation.STREAM_BYTES)) {
            pending.add(call.execute(new LeaseKeepAlive(request), Message.class));
        } else {
            pending.add(CompletableFuture.failedFuture(new RpcException(EtcdError.TOO_MANY_REQUESTS)));
        }
        advance();
    }

    @Override
    protected void onHalfClose() {
        advance();
    }

    private void advance() {
        if (writing == 0) writeCompleted();
        int renewals = pending.size() + writing;
        // Reserves for the next request too, because the first one is covered by the stream.
        boolean hasRoom = renewalMemory.tryResize(renewals * RENEWAL_BYTES);
        if (isHalfClosed() && renewals == 0) end(null);
        else if (hasRoom) readNext();
    }

    /** Writes the responses at the head of the queue, or else waits for the first renewal. */
    @SuppressWarnings("ReferenceEquality")
    private void writeCompleted() {
        var batch = new ArrayList<ResponseBody>(1);
        while (!pending.isEmpty() && pending.element().state() == Future.State.SUCCESS) {
            batch.add(ResponseBody.of(pending.remove().resultNow()));
        }
        writing = batch.size();
        if (writing > 0) {
            after(transport.write(batch), written -> {
                writing = 0;
                advance();
            });
        } else if (!pending.isEmpty() && pending.element() != awaited) {
            awaited = pending.element();
            after(awaited, response -> advance());
        }
    }

    /**
     * Releases the stream's memory once all its renewals have ended. Pending renewals stay in memory, also after the
     * client has cancelled the stream.
     */
    @Override
    protected void onStop() {
        CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new)).whenComplete((all, failure) -> {
            renewalMemory.close();
            streamMemory.close();
            if (free) WITH_FREE_STREAM.get(call).remove(call.caller().connection());
        });
    }
}
