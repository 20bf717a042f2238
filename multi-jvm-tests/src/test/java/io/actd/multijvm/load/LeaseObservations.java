package io.actd.multijvm.load;

import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.LeaseHistory.Renewal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The history of one lease as its holder saw it. Times are nanoseconds of one clock.
 *
 * @param renewals the grant and each successful keep-alive
 * @param lastTriedNanos when the last keep-alive attempt completed; there was no renewal later
 * @param rejectedNanos when a keep-alive reported that the lease does not exist; {@link LeaseHistory#NEVER} if never
 */
record LeaseObservations(long lease, int ttlSeconds, List<Renewal> renewals, long lastTriedNanos, long rejectedNanos) {

    /** The history of a new lease. */
    static LeaseObservations granted(long lease, int ttlSeconds, long sentNanos, long answeredNanos) {
        List<Renewal> first = List.of(new Renewal(sentNanos, answeredNanos));
        return new LeaseObservations(lease, ttlSeconds, first, answeredNanos, LeaseHistory.NEVER);
    }

    LeaseObservations renewed(long sentNanos, long answeredNanos) {
        List<Renewal> more = new ArrayList<>(renewals);
        more.add(new Renewal(sentNanos, answeredNanos));
        return new LeaseObservations(lease, ttlSeconds, List.copyOf(more), answeredNanos, rejectedNanos);
    }

    LeaseObservations tried(long endNanos) {
        return new LeaseObservations(lease, ttlSeconds, renewals, endNanos, rejectedNanos);
    }

    LeaseObservations rejected(long answeredNanos) {
        return new LeaseObservations(lease, ttlSeconds, renewals, lastTriedNanos, answeredNanos);
    }

    boolean isRejected() {
        return rejectedNanos != LeaseHistory.NEVER;
    }

    long ttlNanos() {
        return TimeUnit.SECONDS.toNanos(ttlSeconds);
    }

    /** The history in the form that the checkers use. */
    LeaseHistory toHistory(long deletedNanos) {
        String key = LeaseRecorder.key(lease).toStringUtf8();
        return new LeaseHistory(lease, key, ttlNanos(), renewals, false, lastTriedNanos, rejectedNanos, deletedNanos);
    }
}
