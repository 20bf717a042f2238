package io.actd.grpc.service;

import com.google.common.util.concurrent.MoreExecutors;
import io.actd.actors.api.LeaseApi;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.state.AuthChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.LeaseListResponse;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.extension.SearchResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Serves Search, LeaseList and ReadLog of {@code actdpb.Extension} from this member's state, without a quorum. */
public final class LocalReads {
    private static final long TTL_TIMEOUT_MILLIS = 1000;
    private static final int MAX_TTL_PERMITS = 4096;
    private static final int BYTES_PER_PERMIT = 2048;

    private final ReadApi member;
    private final LeaseApi leases;
    private final AccessControl access;

    // Each computes one page at a time. Waiting calls are bounded by the memory budget for calls.
    private final Executor searches;
    private final Executor leaseLists;
    private final Executor logReads;

    /**
     * Bounds the pages that wait for the leader: one permit for each lease and for each {@link #BYTES_PER_PERMIT}. Their
     * requests share a bounded queue with keep-alives, and must not fill it.
     */
    private final Semaphore ttlPermits = new Semaphore(MAX_TTL_PERMITS);

    /** Creates the handler for one member. */
    public LocalReads(ReadApi member, LeaseApi leases, AccessControl access) {
        this.member = member;
        this.leases = leases;
        this.access = access;
        this.searches = MoreExecutors.newSequentialExecutor(
                task -> member.listExecutor().execute(task));
        this.logReads = MoreExecutors.newSequentialExecutor(
                task -> member.blockingExecutor().execute(task));
        this.leaseLists = MoreExecutors.newSequentialExecutor(
                task -> member.listExecutor().execute(task));
    }

    CompletionStage<SearchResponse> search(SearchRequest request) {
        var call = UnaryCall.current();
        var range = UsageCalls.rangeOf(request.getPrefix());
        read(
                call,
                checks -> checks.checkRead(range),
                searches,
                () -> member.state().reader().search(request),
                call::complete);
        return call.response();
    }

    CompletionStage<LeaseListResponse> leaseList(LeaseListRequest request) {
        var call = UnaryCall.current();
        Supplier<Outcome> page = () -> {
            var identity = access.authenticate(call.caller());
            return identity == null
                    ? Outcome.failure(EtcdError.INVALID_AUTH_TOKEN)
                    : member.state().reader().leases(request, member.state().checks(identity));
        };
        read(call, AuthChecks::requireAuthenticated, leaseLists, page, outcome -> {
            if (outcome instanceof Outcome.Success ok) sendWithTtls((LeaseListResponse) ok.response(), call);
            else call.complete(outcome);
        });
        return call.response();
    }

    CompletionStage<ReadLogResponse> readLog(ReadLogRequest request) {
        var call = UnaryCall.current();
        Supplier<Outcome> page = () -> Outcome.success(member.log()
                .read(request.getAfterIndex())
                .setHeader(member.header(member.state().appliedRevision()))
                .build());
        read(call, AuthChecks::requireRoot, logReads, page, call::complete);
        return call.response();
    }

    private void read(
            UnaryCall call,
            AccessControl.Check check,
            Executor executor,
            Supplier<Outcome> read,
            Consumer<Outcome> then) {
        Runnable task = () -> {
            try {
                if (call.caller().isPastDeadline()) call.reject(EtcdError.DEADLINE_EXCEEDED);
                else then.accept(access.read(call.caller(), check, read));
            } catch (RuntimeException e) {
                call.fail(e);
            }
        };
        Runnable start = () -> {
            if (!access.rejectIfDenied(call, check)) executor.execute(task);
        };
        access.afterTokenApplied(call.caller(), start, call::reject);
    }

    /** Sends the page when the leader has answered for all its leases, or else after {@link #TTL_TIMEOUT_MILLIS}. */
    private void sendWithTtls(LeaseListResponse page, UnaryCall call) {
        int permits = page.getLeasesCount() + page.getSerializedSize() / BYTES_PER_PERMIT;
        if (page.getLeasesCount() == 0 || !member.status().hasLeader() || !ttlPermits.tryAcquire(permits)) {
            call.ok(page);
            return;
        }
        var ttls = new ConcurrentHashMap<Long, Long>();
        var missing = new AtomicInteger(page.getLeasesCount());
        var answered =
                new CompletableFuture<Boolean>().completeOnTimeout(false, TTL_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        var unused = answered.thenRunAsync(() -> call.ok(withTtls(page, ttls)), member.listExecutor());
        for (var lease : page.getLeasesList()) {
            leases.timeToLive(lease.getID(), false, outcome -> {
                if (outcome instanceof Outcome.Success ok)
                    ttls.put(lease.getID(), ((LeaseTimeToLiveResponse) ok.response()).getTTL());
                if (missing.decrementAndGet() > 0) return;
                ttlPermits.release(permits);
                answered.complete(true);
            });
        }
    }

    /** Omits the leases that the leader no longer has (spec L-16). */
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
