package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.api.MemberCounter;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.member.ManualClock;
import io.actd.raft.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Heartbeats every 100 ms, an election timeout of a second (spec OP-105; operations.md §8.1, §8.3). */
class HeartbeatMonitorTest {
    private final List<String> reported = new ArrayList<>();
    private final ManualClock clock = new ManualClock();
    private final MemberMetrics metrics = new MemberMetrics() {
        @Override
        public void roundTrip(long peer, long nanos) {
            reported.add(peer + " in " + nanos / 1_000_000);
        }

        @Override
        public void count(MemberCounter counter, long amount) {
            if (counter == MemberCounter.LATE_HEARTBEATS && amount == 1) reported.add("late");
        }
    };
    private final HeartbeatMonitor heartbeats =
            new HeartbeatMonitor(metrics, clock, Duration.ofMillis(100), Duration.ofSeconds(1));

    private void sentTo(long peer, long at) {
        clock.set(Duration.ofMillis(at));
        heartbeats.onSent(new Message.Heartbeat(1, peer, 5, 0, 0));
    }

    private void responseFrom(long peer, long at) {
        clock.set(Duration.ofMillis(at));
        heartbeats.onResponse(new Message.HeartbeatResponse(peer, 1, 5, 0, 0));
    }

    @Test
    void response_recordsRoundTripOfItsPeer() {
        sentTo(2, 0);
        sentTo(3, 0);
        responseFrom(3, 4);
        responseFrom(2, 7);
        assertEquals(List.of("3 in 4", "2 in 7"), reported);
    }

    @Test
    void responseAfterNextHeartbeat_isTimedFromFirst() {
        sentTo(2, 0);
        sentTo(2, 100);
        responseFrom(2, 150);
        responseFrom(2, 250); // responds to the second heartbeat, which was not timed
        sentTo(2, 300);
        responseFrom(2, 301);
        assertEquals(List.of("2 in 150", "2 in 1"), reported);
    }

    @Test
    void lostHeartbeat_isNotCountedAsSlow() {
        for (int at = 0; at <= 1100; at += 100) sentTo(2, at);
        responseFrom(2, 1105);
        assertEquals(List.of("2 in 5"), reported);
    }

    @Test
    void heartbeatLaterThanTwoIntervals_isCounted() { // spec OP-105
        sentTo(2, 0);
        sentTo(2, 200);
        sentTo(2, 401);
        assertEquals(List.of("late"), reported);
    }
}
