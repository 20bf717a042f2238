package io.actd.api.stream;

import static io.actd.api.call.Permission.ANYBODY;
import static io.actd.api.call.Permission.CHECKED_LATER;

import io.actd.api.auth.Access;
import io.actd.api.call.Caller;
import io.actd.api.call.LongAnswer;
import io.actd.api.call.MethodTable;
import io.actd.api.call.RpcFailure;
import io.actd.api.limit.OpenCallBudget;
import io.actd.door.Leases;
import io.actd.door.ReadTask;
import io.actd.door.Reads;
import io.actd.environment.Memory;
import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.SnapshotResponse;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.state.AuthChecks;
import io.actd.state.RequestChecks;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/** The streaming methods: Watch, LeaseKeepAlive, RangeStream, Snapshot, health Watch. */
public final class Streams {
    private final Reads member;
    private final Leases leases;
    private final WatchCalls watches;
    private final Access access;
    private final OpenCallBudget budget;
    private final int maxRequestBytes;

    public Streams(
            Reads member,
            Leases leases,
            WatchCalls watches,
            Access access,
            OpenCallBudget budget,
            int maxRequestBytes) {
        this.member = member;
        this.leases = leases;
        this.watches = watches;
        this.access = access;
        this.budget = budget;
        this.maxRequestBytes = maxRequestBytes;
    }

    public void into(MethodTable table) {
        table.streamInParts("etcdserverpb.Watch", "Watch", WatchRequest.parser(), CHECKED_LATER, watches::serve);
        table.stream(
                "etcdserverpb.Lease", "LeaseKeepAlive", LeaseKeepAliveRequest.parser(), CHECKED_LATER, this::keepAlive);
        table.answers("etcdserverpb.KV", "RangeStream", RangeRequest.parser(), CHECKED_LATER, this::rangeStream);
        table.answers("grpc.health.v1.Health", "Watch", HealthCheckRequest.parser(), ANYBODY, Streams::watchHealth);
        table.answers(
                "etcdserverpb.Maintenance", "Snapshot", SnapshotRequest.parser(), CHECKED_LATER, true, this::snapshot);
    }

    /** The request, as soon as this member knows the caller. */
    private <Q> CompletionStage<Q> onceKnown(Caller caller, Q request) {
        var known = new CompletableFuture<Q>();
        access.onceKnown(
                caller, () -> known.complete(request), why -> known.completeExceptionally(new RpcFailure(why)));
        return known;
    }

    /** One answer per request, in order, one at a time (spec L-10); the client's half-close ends the stream (L-15). */
    private Source<LeaseKeepAliveResponse, NotUsed> keepAlive(
            Source<LeaseKeepAliveRequest, NotUsed> in, Caller caller) {
        return in.statefulMap(
                        () -> new KeepAliveStream(
                                budget.openKeepAlive(caller.address()), CompletableFuture.completedStage(null)),
                        (stream, request) -> {
                            // Not when the stream starts: Pekko logs a failure there as an error, which is slow.
                            if (!stream.memory().growTo(OpenCallBudget.STREAM_BYTES))
                                throw new RpcFailure(Refusal.TOO_MANY_REQUESTS);
                            var response = onceKnown(caller, request.getID()).thenCompose(id -> renewed(id, caller));
                            return Pair.create(new KeepAliveStream(stream.memory(), response), response);
                        },
                        stream -> {
                            // A pending request keeps the stream in memory, also after the client has cancelled it.
                            stream.lastResponse().whenComplete((response, failure) -> stream.memory()
                                    .close());
                            return Optional.empty();
                        })
                .mapAsync(1, response -> response);
    }

    private record KeepAliveStream(OpenCallBudget.Reservation memory, CompletionStage<?> lastResponse) {}

    private CompletionStage<LeaseKeepAliveResponse> renewed(long leaseId, Caller caller) {
        var refusal = access.refusal(caller, checks -> checks.writeAll(leaseId));
        if (refusal != null) return CompletableFuture.failedFuture(new RpcFailure(refusal));
        var answer = new CompletableFuture<LeaseKeepAliveResponse>();
        leases.keepAlive(leaseId, outcome -> {
            switch (outcome) {
                case Outcome.Ok ok -> answer.complete((LeaseKeepAliveResponse) ok.response());
                case Outcome.Refused refused -> answer.completeExceptionally(new RpcFailure(refused.refusal()));
            }
        });
        return answer;
    }

    private Source<RangeStreamResponse, NotUsed> rangeStream(RangeRequest request, Caller caller) {
        var refusal = streamRefusal(request);
        if (refusal != null) return Source.failed(new RpcFailure(refusal));
        var memory = member.memory().of(Memory.Holder.CALLS).reserve();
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

    private Source<SnapshotResponse, NotUsed> snapshot(SnapshotRequest request, Caller caller) {
        var refusal = access.refusal(caller, AuthChecks::root);
        return refusal == null ? Snapshots.of(member) : Source.failed(new RpcFailure(refusal));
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
        var replies = member.memory().of(Memory.Holder.REPLIES);
        return LongAnswer.of(
                        () -> {
                            var pages = new RangePages(state, byKey, replies, maxRequestBytes);
                            return new LongAnswer.Parts<>(pages::next, pages::close);
                        },
                        lists)
                .map(chunk ->
                        RangeStreamResponse.newBuilder().setRangeResponse(chunk).build());
    }

    /** Spec MD-5. Stays open, for a client may ask to be told of changes. */
    private static Source<HealthCheckResponse, NotUsed> watchHealth(HealthCheckRequest request, Caller caller) {
        var status = request.getService().isEmpty() ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN;
        return Source.single(HealthCheckResponse.newBuilder().setStatus(status).build())
                .concat(Source.never());
    }
}
