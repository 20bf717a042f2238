package io.actd.grpc.stream;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.IncrementalResponse;
import io.actd.grpc.call.RpcException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.RangePages;
import io.actd.persistence.state.RangeScan;
import io.actd.persistence.state.RequestChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeStreamResponse;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/** Serves RangeStream calls. Thread-safe. */
public final class RangeStreams {
    private final ReadApi member;
    private final AccessControl access;
    private final int maxRequestBytes;

    /**
     * @param maxRequestBytes also the target size of a chunk (spec RS-6)
     */
    public RangeStreams(ReadApi member, AccessControl access, int maxRequestBytes) {
        this.member = member;
        this.access = access;
        this.maxRequestBytes = maxRequestBytes;
    }

    /** Returns the range in pages, which are read from the store as fast as the client consumes them. */
    public Source<RangeStreamResponse, NotUsed> open(RangeRequest request, Caller caller) {
        var invalid = validate(request);
        if (invalid != null) return Source.failed(new RpcException(invalid));
        var memory = caller.memory(MemoryBudgets.Budget.CALLS, member.memory()).reserve();
        if (!memory.tryResize(request.getSerializedSize()))
            return Source.failed(new RpcException(EtcdError.TOO_MANY_REQUESTS));
        var ready = new CompletableFuture<Source<RangeStreamResponse, NotUsed>>();
        var read = new ReadTask() {
            @Override
            public void run() {
                ready.complete(pages(request, caller));
            }

            @Override
            public void reject(EtcdError error) {
                ready.completeExceptionally(new RpcException(error));
            }
        };
        if (request.getSerializable() && !access.isTokenAhead(caller)) read.run();
        else member.linearizableRead(read);
        return Source.completionStageSource(ready).watchTermination((ignored, terminated) -> {
            // A cancelled stream still waits for its read index.
            CompletableFuture.allOf(ready, terminated.toCompletableFuture())
                    .whenComplete((done, failure) -> memory.close());
            return NotUsed.getInstance();
        });
    }

    /** Spec RS-2: the checks of Range come first. */
    private static @Nullable EtcdError validate(RangeRequest request) {
        var error = RequestChecks.check(request);
        if (error != null) return error;
        boolean byKey = request.getSortTarget() == RangeRequest.SortTarget.KEY;
        boolean inOrder =
                switch (request.getSortOrder()) {
                    case NONE -> true;
                    case ASCEND -> byKey;
                    case DESCEND, UNRECOGNIZED -> false;
                };
        if (!inOrder) return EtcdError.STREAM_SORT_UNSUPPORTED;
        return RangeScan.hasFilters(request) ? EtcdError.STREAM_FILTER_UNSUPPORTED : null;
    }

    private Source<RangeStreamResponse, NotUsed> pages(RangeRequest request, Caller caller) {
        var state = member.state();
        var error = access.authorize(caller, checks -> checks.checkRead(request));
        if (error != null) return Source.failed(new RpcException(error));
        var executor = member.listExecutor();
        var responseMemory = caller.memory(MemoryBudgets.Budget.REPLIES, member.memory());
        return IncrementalResponse.of(
                        () -> {
                            var pages = new RangePages(
                                    state::store, member::header, request, responseMemory, maxRequestBytes);
                            return new IncrementalResponse.PartReader<>(pages::next, pages::close);
                        },
                        executor)
                .map(chunk ->
                        RangeStreamResponse.newBuilder().setRangeResponse(chunk).build());
    }
}
