package io.actd.actors.lease;

import io.actd.persistence.state.LeaseView.LeaseInfo;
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
import org.jspecify.annotations.Nullable;

/**
 * Knows when each lease ends, for one leadership. Renewing is O(1), everything else O(log n) a lease. Callers pass the present
 * time, in milliseconds since an origin of their choice.
 */
final class LeaseExpiryQueue {
    /*
     * A renewal only changes expiresAt. The lease keeps its place in the order until that place is due, and then moves to its
     * new one. So no lease ends too early, and a keep-alive needs no sorting.
     */
    private static final Comparator<TrackedLease> BY_QUEUE_TIME =
            Comparator.<TrackedLease>comparingLong(lease -> lease.queuedAt).thenComparingLong(lease -> lease.id);

    /** From this many leases on, expiries after a promotion are spread (spec L-6). */
    private static final int MIN_LEASES_TO_SPREAD = 1000;

    private static final long SPREAD_PER_SECOND = 750;

    private final Map<Long, TrackedLease> leases = new HashMap<>();
    private final NavigableSet<TrackedLease> order = new TreeSet<>(BY_QUEUE_TIME);
    /** Leases long enough to be checkpointed. All wait equally long, so order of insertion is order of time. */
    private final Set<TrackedLease> checkpointSchedule = new LinkedHashSet<>();

    private final long checkpointMillis;

    LeaseExpiryQueue(long checkpointMillis) {
        this.checkpointMillis = checkpointMillis;
    }

    /**
     * The clock of a new leader (spec L-6). Each lease gets its recorded remaining life, or all of its life if none is
     * recorded, and the extension on top.
     */
    static LeaseExpiryQueue forNewLeader(List<LeaseInfo> known, long now, long extensionMillis, long checkpointMillis) {
        var queue = new LeaseExpiryQueue(checkpointMillis);
        var all = new ArrayList<TrackedLease>(known.size());
        for (var info : known) {
            var lease = new TrackedLease(info.leaseId(), info.ttlSeconds(), info.grantId());
            long seconds = info.remainingSeconds() > 0 ? info.remainingSeconds() : info.ttlSeconds();
            lease.expiresAt = expiryOf(now, seconds) + extensionMillis;
            lease.checkpointSeconds = info.remainingSeconds();
            all.add(lease);
        }
        if (all.size() >= MIN_LEASES_TO_SPREAD) spread(all);
        all.forEach(lease -> queue.track(lease, now));
        return queue;
    }

    /** Delays expiries so that at most {@link #SPREAD_PER_SECOND} leases end in one second; none ends earlier than before. */
    private static void spread(List<TrackedLease> all) {
        all.sort(
                Comparator.<TrackedLease>comparingLong(lease -> lease.expiresAt).thenComparingLong(lease -> lease.id));
        long earliestMicros = 0;
        for (var lease : all) {
            long micros = Math.max(earliestMicros, lease.expiresAt * 1000);
            lease.expiresAt = (micros + 999) / 1000;
            earliestMicros = micros + 1_000_000 / SPREAD_PER_SECOND;
        }
    }

    /** Adds one millisecond, because both the beginning and the end are rounded down. */
    private static long expiryOf(long now, long seconds) {
        return now + 1 + seconds * 1000;
    }

    private void track(TrackedLease lease, long now) {
        leases.put(lease.id, lease);
        enqueue(lease, lease.expiresAt);
        scheduleCheckpoint(lease, now);
    }

    int size() {
        return leases.size();
    }

    @Nullable
    TrackedLease find(long leaseId) {
        return leases.get(leaseId);
    }

    Collection<TrackedLease> all() {
        return leases.values();
    }

    /** Adds a lease that was granted; a lease that is known already begins anew. */
    void grant(long leaseId, long ttlSeconds, long grantId, long now) {
        var before = leases.get(leaseId);
        var lease = new TrackedLease(leaseId, ttlSeconds, grantId);
        if (before != null) {
            lease.waiters.addAll(before.waiters);
            remove(leaseId);
        }
        lease.expiresAt = expiryOf(now, ttlSeconds);
        track(lease, now);
    }

    /** Forgets a lease; null if it is not known. */
    @Nullable
    TrackedLease remove(long leaseId) {
        var lease = leases.remove(leaseId);
        if (lease == null) return null;
        if (lease.queued) order.remove(lease);
        checkpointSchedule.remove(lease);
        return lease;
    }

    /** Gives a lease its full life again; the lease must not be expired. */
    void renew(TrackedLease lease, long now) {
        // After a promotion it may have more than its full life left: a renewal never takes any away.
        lease.expiresAt = Math.max(lease.expiresAt, expiryOf(now, lease.ttlSeconds));
        lease.checkpointSeconds = 0;
        scheduleCheckpoint(lease, now);
    }

    /** Takes up to {@code max} expired leases out of the order, oldest first, to be revoked or given to {@link #retry}. */
    List<TrackedLease> pollExpired(long now, int max) {
        var expired = new ArrayList<TrackedLease>();
        while (expired.size() < max && !order.isEmpty() && order.first().queuedAt <= now) {
            var lease = order.first();
            order.remove(lease);
            lease.queued = false;
            if (lease.isExpired(now)) expired.add(lease);
            else enqueue(lease, lease.expiresAt);
        }
        return expired;
    }

    /** Puts back a lease whose revocation failed, to be revoked at that time. */
    void retry(TrackedLease lease, long at) {
        if (!lease.queued && leases.get(lease.id) == lease) enqueue(lease, at);
    }

    private void enqueue(TrackedLease lease, long at) {
        lease.queuedAt = at;
        lease.queued = true;
        order.add(lease);
    }

    private void scheduleCheckpoint(TrackedLease lease, long now) {
        checkpointSchedule.remove(lease);
        if (lease.expiresAt - now <= checkpointMillis) return;
        lease.checkpointAt = now + checkpointMillis;
        checkpointSchedule.add(lease);
    }

    /** Up to {@code max} leases whose remaining life is to be recorded now (spec L-7). */
    List<TrackedLease> pollCheckpoints(long now, int max) {
        var due = new ArrayList<TrackedLease>();
        for (var lease : checkpointSchedule) {
            if (due.size() == max || lease.checkpointAt > now) break;
            due.add(lease);
        }
        for (var lease : due) scheduleCheckpoint(lease, now);
        // This dropped leases with little life left from the schedule; their last checkpoint stands.
        due.removeIf(lease -> !checkpointSchedule.contains(lease));
        // A checkpoint that follows a clear in the log would outlast the renewal that waits for the clear.
        due.removeIf(lease -> lease.clearsInFlight > 0);
        for (var lease : due) lease.checkpointSeconds = remainingSecondsUp(lease, now);
        return due;
    }

    /**
     * The remaining life to record. It leaves out the extension of the last promotion, which would otherwise grow with each
     * change of leader.
     */
    private static long remainingSecondsUp(TrackedLease lease, long now) {
        long max = lease.checkpointSeconds > 0 ? lease.checkpointSeconds : lease.ttlSeconds;
        return Math.min(max, (lease.expiresAt - now + 999) / 1000);
    }
}
