package io.actd.grpc.stream;

import io.actd.actors.api.LeaseApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.limit.CallBudget;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/** Serves LeaseKeepAlive streams. Thread-safe. */
public final class KeepAliveStreams {
    private final LeaseApi leases;
    private final AccessControl access;
    private final CallBudget budget;

    /**
     * @param budget limits the memory of open streams
     */
    public KeepAliveStreams(LeaseApi leases, AccessControl access, CallBudget budget) {
        this.leases = leases;
        this.access = access;
        this.budget = budget;
    }

    /** Completes with the request once this member can validate the caller's token. */
    private <Q> CompletionStage<Q> afterTokenApplied(Caller caller, Q request) {
        var known = new CompletableFuture<Q>();
        access.afterTokenApplied(
                caller, () -> known.complete(request), error -> known.completeExceptionally(new RpcException(error)));
        return known;
    }

    /**
     * Returns one response per request, in order, one at a time (spec L-10). The client's half-close completes the
     * stream (L-15).
     */
    public Source<LeaseKeepAliveResponse, NotUsed> open(Source<LeaseKeepAliveRequest, NotUsed> in, Caller caller) {
        return in.statefulMap(
                        () -> new KeepAliveStream(budget.openKeepAlive(caller), CompletableFuture.completedStage(null)),
                        (stream, request) -> {
                            // Not when the stream starts: Pekko logs a failure there as an error, which is slow.
                            if (!stream.memory().growTo(CallBudget.STREAM_BYTES))
                                throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
                            var response =
                                    afterTokenApplied(caller, request.getID()).thenCompose(id -> renew(id, caller));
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

    private record KeepAliveStream(CallBudget.Reservation memory, CompletionStage<?> lastResponse) {}

    private CompletionStage<LeaseKeepAliveResponse> renew(long leaseId, Caller caller) {
        var error = access.authorize(caller, checks -> checks.checkLeaseWrite(leaseId));
        if (error != null) return CompletableFuture.failedFuture(new RpcException(error));
        var response = new CompletableFuture<LeaseKeepAliveResponse>();
        leases.keepAlive(leaseId, outcome -> {
            switch (outcome) {
                case Outcome.Success ok -> response.complete((LeaseKeepAliveResponse) ok.response());
                case Outcome.Failure rejected -> response.completeExceptionally(new RpcException(rejected.error()));
            }
        });
        return response;
    }
}
