package io.actd.actors.lease;

import com.google.protobuf.ByteString;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseStatus;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.statemachine.lease.LeaseTable;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds the lease responses that grow with the state: the keys of a lease, and the list of all leases. The scheduler
 * bounds how many are built at a time. A response whose objects would use more than half of the memory budget for
 * responses fails with {@link EtcdError#LEASE_LIST_TOO_LARGE}. Thread-safe.
 */
public record LeaseListings(ReadApi member) {
    /** Heap overhead of one key in a response, excluding its bytes. */
    private static final long KEY_OVERHEAD_BYTES = 48;

    /** Heap usage of one lease while it is sorted and listed. */
    private static final long LEASE_BYTES = 96;

    private static final Comparator<Expiry> BY_TIME =
            Comparator.comparingLong(Expiry::atMillis).thenComparingLong(Expiry::leaseId);

    private record Expiry(long leaseId, long atMillis) {}

    /**
     * Returns the response with the keys that are attached in the applied state (spec L-16). Takes linear time.
     *
     * @param authorize sees each key, and throws if the caller may not read it
     * @throws io.actd.protocol.RequestException with {@link EtcdError#LEASE_LIST_TOO_LARGE} if the keys need too much
     *     memory
     */
    public LeaseTimeToLiveResponse withKeys(LeaseTimeToLiveResponse response, Consumer<ByteString> authorize) {
        var leases = member.state().leases();
        var withKeys = response.toBuilder();
        long bytesLeft = maxBytes();
        for (var key : leases.keysOf(response.getID())) {
            authorize.accept(key);
            bytesLeft -= KEY_OVERHEAD_BYTES + key.size();
            EtcdError.LEASE_LIST_TOO_LARGE.throwIf(bytesLeft < 0);
            withKeys.addKeys(key);
        }
        // Revoked meanwhile: the keys may be incomplete.
        if (leases.find(response.getID()) == null) {
            withKeys.setTTL(-1).clearGrantedTTL().clearKeys();
        }
        return withKeys.build();
    }

    /**
     * Lists all leases (spec L-17). The caller must wait for the response before it calls again.
     *
     * @param tracked the leader's leases, listed in order of expiry; null on other members, which list theirs by ID
     */
    void listLeases(@Nullable Collection<TrackedLease> tracked, ResponseCallback callback) {
        if (member.state().leases().count() * LEASE_BYTES > maxBytes()) {
            callback.complete(Outcome.failure(EtcdError.LEASE_LIST_TOO_LARGE));
            return;
        }
        // The lessor goes on changing its leases, so they are copied on its thread.
        var expiries = tracked == null
                ? null
                : tracked.stream()
                        .map(lease -> new Expiry(lease.id, lease.expiresAt))
                        .toList();
        member.blockingExecutor().execute(() -> callback.complete(list(expiries)));
    }

    private Outcome list(@Nullable List<Expiry> expiries) {
        var ids = expiries == null
                ? member.state().leases().all().stream().map(LeaseTable.LeaseInfo::leaseId)
                : expiries.stream().sorted(BY_TIME).map(Expiry::leaseId);
        var response = LeaseLeasesResponse.newBuilder();
        ids.forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
        return Outcome.success(
                response.setHeader(member.header(member.state().store().revision()))
                        .build());
    }

    private long maxBytes() {
        return member.memory().of(MemoryBudgets.Budget.REPLIES).limitBytes() / 2;
    }
}
