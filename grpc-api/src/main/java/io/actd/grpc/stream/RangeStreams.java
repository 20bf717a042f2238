package io.actd.grpc.stream;

import io.actd.grpc.auth.Access;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.LongAnswer;
import io.actd.grpc.call.RpcFailure;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.Reads;
import io.actd.persistence.environment.Memory;
import io.actd.protocol.Refusal;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.persistence.state.RequestChecks;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/** Serves RangeStream calls. Thread-safe. */
public final class RangeStreams {
    private final Reads member;
    private final Access access;
    private final int maxRequestBytes;

    public RangeStreams(Reads member, Access access, int maxRequestBytes) {
        this.member = member;
        this.access = access;
        this.maxRequestBytes = maxRequestBytes;
    }

    /** The range in pages, which are read as fast as the client takes them. */
    public Source<RangeStreamResponse, NotUsed> open(RangeRequest request, Caller caller) {
        var refusal = streamRefusal(request);
        if (refusal != null) return Source.failed(new RpcFailure(refusal));
        var memory = caller.memory(Memory.Holder.CALLS, member.memory()).reserve();
        if (!memory.tryResize(request.getSerializedSize()))
            return Source.failed(new RpcFailure(Refusal.TOO_MANY_REQUESTS));
        var fresh = new CompletableFuture<Source<RangeStreamResponse, NotUsed>>();
        var read = new ReadTask() {
            @Override
            public void run() {
                fresh.complete(pages(request, caller));
            }

            @Override
            public void refused(Refusal why) {
                fresh.completeExceptionally(new RpcFailure(why));
            }
        };
        if (request.getSerializable() && !access.isFromElsewhere(caller)) read.run();
        else member.linearizableRead(read);
        return Source.completionStageSource(fresh).watchTermination((ignored, terminated) -> {
            // A cancelled stream still waits for its read index.
            CompletableFuture.allOf(fresh, terminated.toCompletableFuture())
                    .whenComplete((done, failure) -> memory.close());
            return NotUsed.getInstance();
        });
    }

    /** Spec RS-2: the checks of Range come first. */
    private static @Nullable Refusal streamRefusal(RangeRequest request) {
        var refusal = RequestChecks.check(request);
        if (refusal != null) return refusal;
        boolean byKey = request.getSortTarget() == RangeRequest.SortTarget.KEY;
        boolean inOrder =
                switch (request.getSortOrder()) {
                    case NONE -> true;
                    case ASCEND -> byKey;
                    case DESCEND, UNRECOGNIZED -> false;
                };
        if (!inOrder) return Refusal.STREAM_SORT_UNSUPPORTED;
        boolean filtered = request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
        return filtered ? Refusal.STREAM_FILTER_UNSUPPORTED : null;
    }

    private Source<RangeStreamResponse, NotUsed> pages(RangeRequest request, Caller caller) {
        var state = member.state();
        var refusal = access.refusal(caller, checks -> checks.read(request));
        if (refusal != null) return Source.failed(new RpcFailure(refusal));
        var lists = member.listExecutor();
        // Order by key is what pages come in; a target without an order would sort within each page.
        var byKey = request.toBuilder().clearSortOrder().clearSortTarget().build();
        var replies = caller.memory(Memory.Holder.REPLIES, member.memory());
        return LongAnswer.of(
                        () -> {
                            var pages = new RangePages(state, byKey, replies, maxRequestBytes);
                            return new LongAnswer.Parts<>(pages::next, pages::close);
                        },
                        lists)
                .map(chunk ->
                        RangeStreamResponse.newBuilder().setRangeResponse(chunk).build());
    }
}
