package io.actd.actors.lease;

import com.google.common.collect.Ordering;
import io.actd.actors.queue.FairQueue;
import io.actd.statemachine.lease.LeaseTable.LeaseInfo;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Orders leases by expiry time, for one term of leadership. Renewal is O(1); other operations are O(log n) per lease.
 * Callers pass the current time in milliseconds since an origin of their choice.
 */
final class LeaseExpiryQueue {
    /*
     * A renewal only changes expiresAt. The lease keeps its queue position until that is due, and is then
     * requeued. So no lease expires early, and a keep-alive needs no sorting.
     */
    private static final Comparator<TrackedLease> BY_QUEUE_TIME =
            Comparator.<TrackedLease>comparingLong(lease -> lease.queuedAt).thenComparingLong(lease -> lease.id);

    /** With at least this many leases, expiries after a promotion are spread out (spec L-6). */
    private static final int MIN_LEASES_TO_SPREAD = 1000;

    private static final long SPREAD_PER_SECOND = 750;

    /** The multiplier of Fibonacci hashing, which scatters consecutive numbers evenly. */
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private final Map<Long, TrackedLease> leases = new HashMap<>();
    private final NavigableSet<TrackedLease> order = new TreeSet<>(BY_QUEUE_TIME);
    /** Leases that wait for their revocation. Clients take turns, and so do the TTLs of a client. */
    private final FairQueue<TrackedLease> expired = new FairQueue<>();
    /** Leases that are long enough to be checkpointed. All have the same interval, so insertion order is time order. */
    private final Set<TrackedLease> checkpointSchedule = new LinkedHashSet<>();
    /** Leases of earlier terms that this leader has neither renewed nor checkpointed, in time order. */
    private final Set<TrackedLease> firstCheckpoints = new LinkedHashSet<>();

    private final long checkpointMillis;

    LeaseExpiryQueue(long checkpointMillis) {
        this.checkpointMillis = checkpointMillis;
    }

    /** Builds the queue of a new leader. Each lease gets its remaining TTL plus the extension (spec L-6). */
    static LeaseExpiryQueue forNewLeader(
            List<LeaseInfo> known,
            ToLongFunction<LeaseInfo> remainingMillis,
            long now,
            long extensionMillis,
            long checkpointMillis) {
        var queue = new LeaseExpiryQueue(checkpointMillis);
        var all = new ArrayList<TrackedLease>(known.size());
        for (var info : known) {
            var lease = new TrackedLease(info.leaseId(), info.ttlSeconds(), info.grantId());
            lease.ttlEndsAt = now + 1 + remainingMillis.applyAsLong(info);
            lease.expiresAt = Math.max(now, lease.ttlEndsAt + extensionMillis);
            lease.checkpointSeconds = info.remainingSeconds();
            // A timer that continues needs the extension only if it is about to run out.
            if (lease.ttlEndsAt <= now + info.remainingSeconds() * 1000) {
                lease.expiresAt = Math.min(lease.expiresAt, Math.max(lease.ttlEndsAt, now + extensionMillis));
            }
            all.add(lease);
        }
        if (all.size() >= MIN_LEASES_TO_SPREAD) spread(all);
        all.forEach(lease -> queue.track(lease, now));
        return queue;
    }

    /**
     * Schedules a checkpoint of each lease that a new leader has found, so that the next leader does not restart its
     * TTL again. It is due after half of the TTL, by when a holder has usually renewed the lease, or after half of the
     * previous term if that is shorter. Leases with equal times take turns from term to term, because one term may be
     * too short for all of them.
     */
    void scheduleFirstCheckpoints(long now, long previousTermMillis, long term) {
        if (checkpointMillis == Long.MAX_VALUE) return;
        checkpointSchedule.clear();
        for (var lease : all()) {
            long delayMillis = Math.min(lease.ttlSeconds * 1000, previousTermMillis) / 2;
            lease.checkpointAt = now + Math.min(delayMillis, checkpointMillis);
        }
        all().stream()
                .sorted(Comparator.<TrackedLease>comparingLong(lease -> lease.checkpointAt)
                        .thenComparing(lease -> lease.checkpointSeconds > 0)
                        .thenComparingLong(lease -> (lease.id + term) * GOLDEN_RATIO))
                .forEachOrdered(firstCheckpoints::add);
    }

    /** Delays expiries so that at most {@link #SPREAD_PER_SECOND} leases expire per second. None expires earlier. */
    private static void spread(List<TrackedLease> all) {
        all.sort(
                Comparator.<TrackedLease>comparingLong(lease -> lease.expiresAt).thenComparingLong(lease -> lease.id));
        long earliestMicros = 0;
        for (var lease : all) {
            long micros = Math.max(earliestMicros, lease.expiresAt * 1000);
            lease.spreadMillis = (micros + 999) / 1000 - lease.expiresAt;
            lease.expiresAt += lease.spreadMillis;
            earliestMicros = micros + 1_000_000 / SPREAD_PER_SECOND;
        }
    }

    /**
     * Returns when a lease expires. One millisecond is added, because both the start time and the current time are
     * rounded down.
     */
    private static long expiryOf(long now, long seconds) {
        return now + 1 + seconds * 1000;
    }

    private void track(TrackedLease lease, long now) {
        leases.put(lease.id, lease);
        enqueue(lease, lease.expiresAt);
        scheduleCheckpoint(lease, now);
    }

    @Nullable
    TrackedLease find(long leaseId) {
        return leases.get(leaseId);
    }

    Collection<TrackedLease> all() {
        return leases.values();
    }

    /** Adds a granted lease. If the ID is already tracked, its TTL restarts. */
    TrackedLease grant(long leaseId, long ttlSeconds, long grantId, long now) {
        var before = leases.get(leaseId);
        var lease = new TrackedLease(leaseId, ttlSeconds, grantId);
        if (before != null) {
            lease.waiters.addAll(before.waiters);
            lease.checkpointSeconds = before.checkpointSeconds;
            remove(leaseId);
        }
        lease.ttlEndsAt = expiryOf(now, ttlSeconds);
        lease.expiresAt = lease.ttlEndsAt;
        track(lease, now);
        return lease;
    }

    /** Removes a lease and returns it; null if it is unknown. */
    @Nullable
    TrackedLease remove(long leaseId) {
        var lease = leases.remove(leaseId);
        if (lease == null) return null;
        if (lease.queued) order.remove(lease);
        firstCheckpoints.remove(lease);
        checkpointSchedule.remove(lease);
        return lease;
    }

    /** Restores the full TTL of a lease, which must not be expired. */
    void renew(TrackedLease lease, long now) {
        lease.ttlEndsAt = expiryOf(now, lease.ttlSeconds);
        // The extension from a promotion stays, even if that is more than the full TTL.
        lease.expiresAt = Math.max(lease.expiresAt - lease.spreadMillis, lease.ttlEndsAt);
        lease.spreadMillis = 0;
        if (lease.queuedAt > lease.expiresAt && order.remove(lease)) enqueue(lease, lease.expiresAt);
        scheduleCheckpoint(lease, now);
    }

    /**
     * Dequeues the next expired lease in fair order, or returns null. It must be revoked or passed to {@link #retry}.
     */
    @Nullable
    TrackedLease pollExpired(long now) {
        while (!order.isEmpty() && order.first().queuedAt <= now) {
            var lease = order.first();
            order.remove(lease);
            lease.queued = false;
            if (lease.isExpired(now)) expired.add(flowOf(lease), 1, lease);
            else enqueue(lease, Math.max(lease.expiresAt, now + 1));
        }
        for (var lease = expired.poll(); lease != null; lease = expired.poll()) {
            if (leases.get(lease.id) == lease) return lease;
        }
        return null;
    }

    /**
     * Returns the flow in which an expired lease waits for its revocation. TTLs within a factor of two share a flow,
     * which bounds the flows of a client.
     */
    private static ExpiryFlow flowOf(TrackedLease lease) {
        return new ExpiryFlow(Priority.LEASE, lease.clientHash, Long.highestOneBit(lease.ttlSeconds));
    }

    private record ExpiryFlow(Priority priority, Object client, Object connection) implements FairQueue.Flow {}

    /** Returns about how many expired leases the last {@link #pollExpired} has left. */
    int backlog() {
        return expired.size();
    }

    /** Requeues a lease whose revocation failed, for another attempt at that time. */
    void retry(TrackedLease lease, long at) {
        if (!lease.queued && leases.get(lease.id) == lease) enqueue(lease, at);
    }

    private void enqueue(TrackedLease lease, long at) {
        lease.queuedAt = at;
        lease.queued = true;
        order.add(lease);
    }

    private void scheduleCheckpoint(TrackedLease lease, long now) {
        firstCheckpoints.remove(lease);
        checkpointSchedule.remove(lease);
        if (lease.expiresAt - now <= checkpointMillis) return;
        lease.checkpointAt = now + checkpointMillis;
        checkpointSchedule.add(lease);
    }

    /** Returns up to {@code max} leases whose remaining TTL is due to be checkpointed (spec L-7). */
    List<TrackedLease> pollCheckpoints(long now, int max) {
        var first = pollDue(firstCheckpoints, now, max);
        var due = pollDue(checkpointSchedule, now, max - first.size());
        // Rescheduling dropped the leases that expire within one interval; their last checkpoint stands.
        due.removeIf(lease -> !checkpointSchedule.contains(lease));
        due.addAll(first);
        return setCheckpoints(due, now);
    }

    /**
     * Returns up to {@code max} leases to checkpoint before a handover: those with the least share of their TTL left.
     */
    List<TrackedLease> checkpointOverdue(long now, int max) {
        if (checkpointMillis == Long.MAX_VALUE) return List.of();
        var byShareLeft = Comparator.<TrackedLease>comparingLong(
                lease -> (lease.ttlEndsAt - now) / Math.max(1, lease.ttlSeconds));
        return setCheckpoints(new ArrayList<>(Ordering.from(byShareLeft).leastOf(all(), max)), now);
    }

    private static List<TrackedLease> setCheckpoints(List<TrackedLease> due, long now) {
        // A checkpoint that follows a clear in the log would outlast the renewal that waits for the clear.
        due.removeIf(lease -> !lease.renewals.isEmpty());
        for (var lease : due) {
            lease.checkpointSeconds =
                    Math.max(1, Math.min(Math.ceilDiv(lease.ttlEndsAt - now, 1000), lease.ttlSeconds));
        }
        return due;
    }

    private List<TrackedLease> pollDue(Set<TrackedLease> schedule, long now, int max) {
        var due = new ArrayList<TrackedLease>();
        for (var lease : schedule) {
            if (due.size() == max || lease.checkpointAt > now) break;
            due.add(lease);
        }
        for (var lease : due) scheduleCheckpoint(lease, now);
        return due;
    }
}
