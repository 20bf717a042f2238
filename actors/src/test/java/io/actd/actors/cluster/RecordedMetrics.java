package io.actd.actors.cluster;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.peer.PeerMetrics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Counts the events that a member reports to its metrics, ignoring durations. */
final class RecordedMetrics implements MemberMetrics, PeerMetrics {
    private final Map<String, Integer> counts = new ConcurrentHashMap<>();

    /** Peers whose heartbeat round trips were timed. */
    final Set<Long> timedPeers = ConcurrentHashMap.newKeySet();

    /**
     * Returns how often an event was reported.
     *
     * @param what the name of a {@link MemberEvent}; an applied command, such as {@code Put} or {@code Put failed};
     *     {@code proposal failed}; {@code send failed}; {@code receive failed}; {@code promoted}; or the reason why a
     *     learner was not promoted
     */
    int count(String what) {
        return counts.getOrDefault(what, 0);
    }

    @Override
    public void onEvent(MemberEvent event) {
        counts.merge(event.getClass().getSimpleName(), 1, Integer::sum);
    }

    @Override
    public void applied(String op, boolean success, long nanos) {
        counts.merge(success ? op : op + " failed", 1, Integer::sum);
    }

    @Override
    public void roundTrip(long peer, long nanos) {
        timedPeers.add(peer);
    }

    @Override
    public void count(MemberCounter counter, long amount) {
        if (counter == MemberCounter.PROPOSALS_FAILED) counts.merge("proposal failed", (int) amount, Integer::sum);
        if (counter == MemberCounter.LEARNERS_PROMOTED) counts.merge("promoted", (int) amount, Integer::sum);
    }

    @Override
    public void sendFailed(long peer) {
        counts.merge("send failed", 1, Integer::sum);
    }

    @Override
    public void receiveFailed(long peer) {
        counts.merge("receive failed", 1, Integer::sum);
    }

    @Override
    public void learnerNotPromoted(String reason) {
        counts.merge(reason, 1, Integer::sum);
    }
}
