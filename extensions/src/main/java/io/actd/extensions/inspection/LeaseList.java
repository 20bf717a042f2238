package io.actd.extensions.inspection;

import com.google.protobuf.ByteString;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.LeaseListResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.State;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Returns one page of the leases that the caller may read, from this member's state, with the leader's remaining TTLs.
 */
public record LeaseList(LeaseListRequest request, ByteString servicePrefix, Semaphore permits)
        implements Procedure, Operation.ForUser {
    private static final Duration TTL_TIMEOUT = Duration.ofSeconds(1);
    private static final int BYTES_PER_PERMIT = 2048;

    /**
     * Bounds the pages that wait for the leader, because their requests share a queue with keep-alives. A page takes
     * one permit for each lease, and one for each {@link #BYTES_PER_PERMIT} bytes.
     */
    static final int MAX_PERMITS = 4096;

    @Override
    public Policy policy() {
        return Policy.read(Priority.BULK, Kind.READ, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public boolean isCurrentOnLeader() {
        return true;
    }

    @Override
    public void validate(RequestLimits limits) {
        LeasePage.validate(request);
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    /** Responds when the leader has answered for all leases of the page, or else after {@link #TTL_TIMEOUT}. */
    @Override
    public CompletionStage<LeaseListResponse> execute(Call call) {
        var member = call.member();
        var page = member.state().read(state -> LeasePage.read(request, state, call.permissions(), servicePrefix));
        int needed = page.getLeasesCount() + page.getSerializedSize() / BYTES_PER_PERMIT;
        if (page.getLeasesCount() == 0 || !member.status().hasLeader() || !permits.tryAcquire(needed)) {
            return CompletableFuture.completedFuture(page);
        }
        var ttls = new ConcurrentHashMap<Long, Long>();
        var missing = new AtomicInteger(page.getLeasesCount());
        var answered = new CompletableFuture<Boolean>();
        call.state().clock().schedule(TTL_TIMEOUT, () -> answered.complete(false));
        for (var lease : page.getLeasesList()) {
            member.forward(LeaseTimeToLiveRequest.newBuilder().setID(lease.getID()), outcome -> {
                if (outcome instanceof Outcome.Success(LeaseTimeToLiveResponse ttl)) {
                    ttls.put(lease.getID(), ttl.getTTL());
                }
                if (missing.decrementAndGet() > 0) return;
                permits.release(needed);
                answered.complete(true);
            });
        }
        return answered.thenApplyAsync(all -> withTtls(page, ttls), call.executor(Work.CHUNK));
    }

    /** Returns the page with the remaining TTLs, and without the leases that the leader no longer has (spec L-16). */
    private static LeaseListResponse withTtls(LeaseListResponse page, Map<Long, Long> ttls) {
        var response = page.toBuilder().clearLeases();
        for (var lease : page.getLeasesList()) {
            var ttl = ttls.get(lease.getID());
            if (ttl == null) response.addLeases(lease);
            else if (ttl >= 0) response.addLeases(lease.toBuilder().setTTL(ttl));
        }
        return response.build();
    }
}
