package io.actd.multijvm.load;

import com.google.protobuf.ByteString;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaseChecker;
import io.actd.testkit.check.LeaseExpiryChecker;
import io.actd.testkit.check.LeaseHistory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Records for every lease of a fault test how it was renewed, and when a watch showed that its key was deleted. */
final class LeaseRecorder {
    private static final String PREFIX = "lease/";

    private final Map<Long, LeaseObservations> observationsByLease = new ConcurrentHashMap<>();
    private final Map<Long, Long> deletedNanos = new ConcurrentHashMap<>();
    private final List<LeaseHistory> implicit = new CopyOnWriteArrayList<>();

    /** The key that lives as long as the lease. */
    static ByteString key(long lease) {
        return ByteString.copyFromUtf8(PREFIX + lease);
    }

    void record(LeaseObservations observations) {
        observationsByLease.put(observations.lease(), observations);
    }

    /** Adds the leases of puts with a TTL to those that are checked. */
    void addImplicit(List<LeaseHistory> leases) {
        implicit.addAll(leases);
    }

    /** The newest record of a lease. */
    LeaseObservations observationsOf(long lease) {
        LeaseObservations observations = observationsByLease.get(lease);
        if (observations == null) {
            throw new IllegalArgumentException("never granted: " + lease);
        }
        return observations;
    }

    /** Every watch reports every event here. For each deletion the first report counts. */
    void onEvent(Event event) {
        String key = event.getKv().getKey().toStringUtf8();
        if (event.getType() == Event.EventType.DELETE && key.startsWith(PREFIX)) {
            long lease = Long.parseLong(key.substring(PREFIX.length()));
            if (observationsByLease.containsKey(lease)) { // the lease is from this test
                deletedNanos.merge(lease, System.nanoTime(), Math::min);
            }
        }
    }

    /** The number of leases whose key was deleted. */
    int expiredCount() {
        return deletedNanos.size();
    }

    /**
     * Describes each lease that expired too early, was renewed after its expiry, or left a key behind (spec L-2, L-4,
     * L-5).
     */
    List<String> violations(History history) {
        return LeaseChecker.check(history, histories(), 1).stream()
                .map(Object::toString)
                .toList();
    }

    /**
     * Finds the leases that expired too late.
     *
     * @param election the time that a new leader adds to the full TTL
     * @param grace the time that a leader may take to revoke an expired lease
     */
    LeaseExpiryChecker.Result checkLateness(History history, Duration election, Duration grace, long nowNanos) {
        return LeaseExpiryChecker.check(history, histories(), election, grace, nowNanos);
    }

    private List<LeaseHistory> histories() {
        var granted = observationsByLease.values().stream()
                .map(observations ->
                        observations.toHistory(deletedNanos.getOrDefault(observations.lease(), LeaseHistory.NEVER)));
        return Stream.concat(granted, implicit.stream()).toList();
    }
}
