package io.actd.actors.lease;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseStatus;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the lease responses that grow with the state: the keys of a lease, and the list of all leases. They are built
 * on the list executor, whose few threads bound how many exist at a time; once encoded, they count like any other
 * response. A response whose objects would use more than half of the memory budget for responses fails with
 * {@link EtcdError#LEASE_LIST_TOO_LARGE}. Thread-safe.
 */
public final class LeaseListings {
    /** Heap overhead of one key in a response, excluding its bytes. */
    private static final long KEY_OVERHEAD_BYTES = 48;

    /** Heap usage of one lease while it is sorted and listed. */
    private static final long LEASE_BYTES = 96;

    private static final int MAX_QUEUED = 4096;

    private record Expiry(long leaseId, long atMillis) {}

    private final ReadApi member;
    private final AtomicInteger queued = new AtomicInteger();

    /** Creates a builder that reads this member's applied state. */
    public LeaseListings(ReadApi member) {
        this.member = member;
    }

    /** Adds the keys to the leader's response, once this member has applied everything that was committed before the call. */
    public void addCommittedKeys(LeaseTimeToLiveResponse response, ResponseCallback callback) {
        member.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                addKeys(response, callback);
            }

            @Override
            public void reject(EtcdError error) {
                callback.complete(Outcome.failure(error));
            }
        });
    }

    /** Adds the keys that are attached in the applied state (spec L-16). */
    void addKeys(LeaseTimeToLiveResponse response, ResponseCallback callback) {
        submit(callback, () -> {
            var leases = member.state().leases();
            var withKeys = response.toBuilder();
            long bytesLeft = maxBytes();
            for (var key : leases.keysOf(response.getID())) {
                bytesLeft -= KEY_OVERHEAD_BYTES + key.size();
                if (bytesLeft < 0) return Outcome.failure(EtcdError.LEASE_LIST_TOO_LARGE);
                withKeys.addKeys(key);
            }
            // Revoked meanwhile: the keys may be incomplete.
            if (leases.find(response.getID()) == null)
                withKeys.setTTL(-1).clearGrantedTTL().clearKeys();
            return Outcome.success(withKeys.build());
        });
    }

    /**
     * Lists all leases (spec L-17). The caller must wait for the response before it calls again.
     *
     * @param tracked the leader's leases, listed in order of expiry; null on other members, which list theirs by ID
     */
    void listLeases(@Nullable Collection<TrackedLease> tracked, ResponseCallback callback) {
        if (member.state().leases().count() * LEASE_BYTES > maxBytes()) {
            callback.complete(Outcome.failure(EtcdError.LEASE_LIST_TOO_LARGE));
        } else if (tracked == null) {
            submit(
                    callback,
                    () -> leases(member.state().leases().all().stream()
                            .map(lease -> status(lease.leaseId()))
                            .toList()));
        } else {
            var expiries = tracked.stream()
                    .map(lease -> new Expiry(lease.id, lease.expiresAt))
                    .toList();
            submit(
                    callback,
                    () -> leases(expiries.stream()
                            .sorted(Comparator.comparingLong(Expiry::atMillis).thenComparingLong(Expiry::leaseId))
                            .map(expiry -> status(expiry.leaseId()))
                            .toList()));
        }
    }

    private static LeaseStatus status(long leaseId) {
        return LeaseStatus.newBuilder().setID(leaseId).build();
    }

    private Outcome leases(List<LeaseStatus> leases) {
        return Outcome.success(LeaseLeasesResponse.newBuilder()
                .setHeader(member.header(member.state().store().revision()))
                .addAllLeases(leases)
                .build());
    }

    private long maxBytes() {
        return member.memory().of(MemoryBudgets.Budget.REPLIES).limitBytes() / 2;
    }

    private void submit(ResponseCallback callback, Supplier<Outcome> build) {
        if (queued.incrementAndGet() > MAX_QUEUED) {
            queued.decrementAndGet();
            callback.complete(Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
            return;
        }
        member.listExecutor().execute(() -> {
            queued.decrementAndGet();
            callback.complete(build.get());
        });
    }
}
