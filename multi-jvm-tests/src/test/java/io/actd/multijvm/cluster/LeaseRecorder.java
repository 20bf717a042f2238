package io.actd.multijvm.cluster;

import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Records for every lease of a fault test how it was renewed, and when a watch showed that its key was deleted. */
final class LeaseRecorder {
    private static final String PREFIX = "lease/";

    /** What the holder of one lease has observed. Only the holder's thread changes it. */
    static final class Lease {
        final long id;
        final int ttlSeconds;
        final List<Renewal> renewals = new ArrayList<>();
        long notFoundNanos = LeaseHistory.NEVER;
        int unknownKeepAlives;

        Lease(long id, int ttlSeconds) {
            this.id = id;
            this.ttlSeconds = ttlSeconds;
        }

        /** The key that lives as long as the lease. */
        String key() {
            return PREFIX + id;
        }
    }

    private final Queue<Lease> granted = new ConcurrentLinkedQueue<>();
    private final Map<String, Long> deletedNanos = new ConcurrentHashMap<>();

    /** The violations that the holders have found while they waited for their leases to expire. */
    final Queue<String> violations = new ConcurrentLinkedQueue<>();

    /** For each lease whose expiry was checked, the rounds by which it has outlived its deadline. */
    final Queue<Integer> overdueRounds = new ConcurrentLinkedQueue<>();

    void add(Lease lease) {
        granted.add(lease);
    }

    /** Every watch reports every event here. For each deletion the first report counts. */
    void onEvent(Event event) {
        String key = event.getKv().getKey().toStringUtf8();
        if (event.getType() == Event.EventType.DELETE && key.startsWith(PREFIX)) {
            deletedNanos.merge(key, System.nanoTime(), Math::min);
        }
    }

    /** The number of leases whose key was deleted. */
    int expiredCount() {
        return deletedNanos.size();
    }

    /** Returns the leases in the form that the checker uses. All holders must have stopped. */
    Stream<LeaseHistory> histories() {
        return granted.stream()
                .map(lease -> new LeaseHistory(
                        lease.id,
                        lease.key(),
                        TimeUnit.SECONDS.toNanos(lease.ttlSeconds),
                        lease.renewals,
                        false,
                        lease.notFoundNanos,
                        deletedNanos.getOrDefault(lease.key(), LeaseHistory.NEVER)));
    }
}
