package io.actd.actors.raft;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberMetrics;
import io.actd.persistence.environment.Clock;
import io.actd.raft.Message;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the leader sends heartbeats on time (spec OP-105) and measures their round-trip time. Only the oldest
 * outstanding heartbeat per peer is timed. Without a response within an election timeout, it counts as lost rather than
 * slow.
 */
final class HeartbeatMonitor {
    private static final Logger log = LoggerFactory.getLogger(HeartbeatMonitor.class);

    /** A heartbeat is late after this many intervals. */
    private static final int LATE_INTERVALS = 2;

    private static final class PeerTiming {
        long sentNanos;
        /** When the timed heartbeat was sent; valid only until {@code responded} is set. */
        long timedNanos;

        boolean responded = true;

        PeerTiming(long nowNanos) {
            sentNanos = nowNanos;
        }
    }

    private final Map<Long, PeerTiming> peers = new HashMap<>();
    private final MemberMetrics metrics;
    private final Clock clock;
    private final long lateNanos;
    private final long lostNanos;

    /**
     * Creates a monitor that reports to {@code metrics}.
     *
     * @param interval time between two heartbeats
     * @param lossTimeout time after which a heartbeat without a response counts as lost
     */
    HeartbeatMonitor(MemberMetrics metrics, Clock clock, Duration interval, Duration lossTimeout) {
        this.metrics = metrics;
        this.clock = clock;
        this.lateNanos = LATE_INTERVALS * interval.toNanos();
        this.lostNanos = lossTimeout.toNanos();
    }

    void onSent(Message.Heartbeat heartbeat) {
        long now = clock.nanoTime();
        var peer = peers.computeIfAbsent(heartbeat.to(), id -> new PeerTiming(now));
        if (now - peer.sentNanos > lateNanos) {
            metrics.count(MemberCounter.LATE_HEARTBEATS, 1);
            log.atWarn()
                    .addKeyValue("to", Long.toHexString(heartbeat.to()))
                    .addKeyValue("exceeded-duration", Duration.ofNanos(now - peer.sentNanos - lateNanos))
                    .log("leader failed to send out heartbeat on time; took too long, leader is overloaded likely from"
                            + " slow disk");
        }
        peer.sentNanos = now;
        if (peer.responded || now - peer.timedNanos > lostNanos) {
            peer.responded = false;
            peer.timedNanos = now;
        }
    }

    void onResponse(Message.HeartbeatResponse response) {
        var peer = peers.get(response.from());
        if (peer == null || peer.responded) return;
        peer.responded = true;
        long nanos = clock.nanoTime() - peer.timedNanos;
        if (nanos <= lostNanos) metrics.roundTrip(response.from(), nanos);
    }
}
