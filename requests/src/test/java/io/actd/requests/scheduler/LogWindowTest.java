package io.actd.requests.scheduler;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Three members with unlimited demand share a log that has a fixed delay, and takes a fixed time for each command. */
class LogWindowTest {
    private final VirtualClock clock = new VirtualClock();
    private final List<Member> members = List.of(new Member(), new Member(), new Member());
    private long cost = LogWindow.COMMAND_COST;
    private long delayNanos;
    private long serviceNanos;
    private long busyUntil;
    private long applied;
    private long maxLatency;

    private final class Member {
        final LogWindow window = new LogWindow(Long.MAX_VALUE, clock);
        long used;

        void fill() {
            for (; window.hasRoom(used); used += cost) {
                long start = clock.nanoTime();
                long before = applied;
                busyUntil = Math.max(busyUntil, start) + serviceNanos;
                clock.schedule(Duration.ofNanos(busyUntil + delayNanos - start), () -> {
                    window.onApplied(cost, start, clock.nanoTime(), (++applied - before) / 3);
                    maxLatency = Math.max(maxLatency, clock.nanoTime() - start);
                    used -= cost;
                    fill();
                });
            }
        }
    }

    private void run(int delayMillis, int commandsPerSecond, int seconds) {
        delayNanos = delayMillis * 1_000_000L;
        serviceNanos = 1_000_000_000L / commandsPerSecond;
        members.forEach(Member::fill);
        clock.advance(Duration.ofSeconds(seconds));
    }

    private void assertServes(double minUtilization, int maxMillis) {
        long before = applied;
        maxLatency = 0;
        clock.advance(Duration.ofSeconds(30));
        double utilization = (applied - before) * serviceNanos / 30e9;
        assertTrue(
                utilization >= minUtilization && maxLatency <= maxMillis * 1_000_000L,
                utilization + " of the capacity, in " + maxLatency + " ns");
    }

    @Test
    void closeMembers_logStaysShortAndBusy() {
        run(1, 10_000, 5);
        assertServes(0.99, 30);
    }

    @Test
    void distantMembers_windowCoversTheRoundTrip() {
        run(100, 10_000, 3);
        assertServes(0.99, 300);
    }

    @Test
    void largeValuesFloodASlowLog_revocationsWaitForFewOfThem() {
        cost += 60_000;
        run(5, 100, 30);
        assertServes(0.99, 400);
    }

    @Test
    void largeValuesBetweenDistantMembers_windowCoversTheRoundTrip() {
        cost += 60_000;
        run(180, 1000, 10);
        assertServes(0.99, 500);
    }

    @Test
    void diskBecomesSlowUnderLargeValues_throughputRecovers() {
        cost += 60_000;
        run(1, 1000, 2);
        run(50, 1000, 20);
        assertServes(0.7, 150);
    }

    @Test
    void diskBecomesSlow_throughputRecovers() {
        run(1, 10_000, 2);
        run(50, 10_000, 5);
        assertServes(0.7, 150);
    }

    @Test
    void membersWarmUpUnderLoad_logBecomesShort() {
        run(1, 500, 5);
        run(1, 10_000, 40);
        assertServes(0.99, 30);
    }

    private LogWindow applyOneByOne(int commands, int latencyMillis) {
        for (int i = 0; i < commands; i++) {
            long start = clock.nanoTime();
            clock.advance(Duration.ofMillis(latencyMillis));
            for (var member : members) member.window.onApplied(LogWindow.COMMAND_COST, start, clock.nanoTime(), 0);
        }
        return members.getFirst().window;
    }

    @Test
    void quietTimeBetweenDistantMembers_leavesRoomForABurst() {
        applyOneByOne(100, 2);
        assertTrue(applyOneByOne(25, 180).hasRoom(1000 * LogWindow.COMMAND_COST));
        for (int hour = 0; hour < 24; hour++) {
            clock.advance(Duration.ofHours(1));
            assertTrue(applyOneByOne(1, 180).hasRoom(1000 * LogWindow.COMMAND_COST));
        }
    }

    @Test
    void firstCommandsAreABurst_windowOpensAfterOneRoundTrip() {
        clock.advance(Duration.ofSeconds(1));
        assertFalse(members.getFirst().window.hasRoom(1000 * LogWindow.COMMAND_COST));
        assertTrue(applyOneByOne(1, 180).hasRoom(1000 * LogWindow.COMMAND_COST));
    }

    @Test
    void onePauseBetweenCloseMembers_windowStaysSmall() {
        applyOneByOne(100, 2);
        assertFalse(applyOneByOne(1, 2000).hasRoom(100 * LogWindow.COMMAND_COST));
    }

    @Test
    void floodOfASlowLogAfterAQuietTime_logBecomesShort() {
        applyOneByOne(100, 20);
        run(20, 1000, 10);
        // A log of 96 commands counts as short, and the window may be twice as long.
        assertServes(0.99, 200);
    }

    @Test
    void nothingIsApplied_admitsTheWaitingCommandsSoThatTheyTimeOut() {
        var window = members.getFirst().window;
        assertFalse(window.hasRoom(LogWindow.MAX_COST - 1));
        clock.advance(Duration.ofNanos(LogWindow.STALL_NANOS).plusMillis(1));
        assertTrue(window.hasRoom(LogWindow.MAX_COST - 1));
        assertFalse(window.hasRoom(LogWindow.MAX_COST));
    }
}
