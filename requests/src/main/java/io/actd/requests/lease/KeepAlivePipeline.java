package io.actd.requests.lease;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.requests.Call;
import io.actd.requests.FlowStage;
import io.actd.requests.Limit;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.Shared;
import io.actd.requests.StreamOperation;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/**
 * Renews the leases of one stream concurrently, so that they share a confirmation of the leader, and emits the outcomes
 * in the order of the requests (spec L-10).
 *
 * <p>Unlike {@code mapAsync}, it takes its parallelism from a memory budget: without memory the stream slows down to
 * one request at a time, and does not fail. An error also waits for the responses before it (spec L-15).
 */
final class KeepAlivePipeline extends FlowStage<LeaseKeepAliveRequest, ResponseBody> {
    /** The heap of a renewal, from its request until its response is pulled. */
    private static final long RENEWAL_BYTES = 768;

    /** The connections that have a stream for free. Each gets one, so that no lack of memory makes a lease expire. */
    private static final Shared<Set<Object>> WITH_FREE_STREAM =
            new Shared<>(processor -> ConcurrentHashMap.newKeySet());

    private final Call call;

    KeepAlivePipeline(Call call) {
        this.call = call;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends HandlerLogic {
        private final boolean free =
                WITH_FREE_STREAM.get(call).add(call.caller().connection());

        /** Covers the stream with one renewal. */
        private final MemoryBudgets.Reservation streamMemory =
                call.reserve(MemoryBudgets.Budget.LONG_LIVED, Limit.OPEN_CALLS);

        private final MemoryBudgets.Reservation renewalMemory =
                call.memory(MemoryBudgets.Budget.RENEWALS).reserve();
        /** Linked, so that it shrinks again after a burst. */
        private final Queue<CompletableFuture<Message>> pending = new LinkedBlockingQueue<>();

        private final AsyncCallback<Logic> onFirstDone = createAsyncCallback(Logic::advance);
        private @Nullable CompletableFuture<Message> awaited;

        @Override
        public void onPush() {
            if (free || streamMemory.tryGrowTo(StreamOperation.STREAM_BYTES)) {
                pending.add(call.execute(new LeaseKeepAlive(grab(in)), Message.class));
            } else {
                pending.add(CompletableFuture.failedFuture(new RpcException(EtcdError.TOO_MANY_REQUESTS)));
            }
            advance();
        }

        @Override
        public void onPull() {
            advance();
        }

        @Override
        public void onUpstreamFinish() {
            advance();
        }

        private void advance() {
            var first = pending.peek();
            if (first != null && isAvailable(out)) {
                if (!first.isDone()) {
                    if (first != awaited) first.whenComplete((response, failure) -> onFirstDone.invoke(this));
                    awaited = first;
                } else if (first.isCompletedExceptionally()) {
                    failStage(first.exceptionNow());
                    return;
                } else {
                    push(out, ResponseBody.of(pending.remove().join()));
                }
            }
            // Reserves for the next request too, because the first one is covered by the stream.
            boolean hasRoom = renewalMemory.tryResize(pending.size() * RENEWAL_BYTES);
            if (isClosed(in) && pending.isEmpty()) completeStage();
            else if (hasRoom && !isClosed(in) && !hasBeenPulled(in)) pull(in);
        }

        /**
         * Releases the stream's memory once all its renewals have ended. Pending renewals stay in memory, also after
         * the client has cancelled the stream.
         */
        @Override
        public void postStop() {
            CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                    .whenComplete((all, failure) -> {
                        renewalMemory.close();
                        streamMemory.close();
                        if (free) {
                            WITH_FREE_STREAM.get(call).remove(call.caller().connection());
                        }
                    });
        }
    }
}
