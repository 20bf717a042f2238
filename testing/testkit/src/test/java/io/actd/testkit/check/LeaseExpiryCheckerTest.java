package io.actd.testkit.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The lease has a TTL of 2 s, and the election timeout is 1 s. */
class LeaseExpiryCheckerTest {
    private LeaseExpiryChecker checker = withUnknownKeepAlives(0);
    private long nanos;

    private static LeaseExpiryChecker withUnknownKeepAlives(int count) {
        return new LeaseExpiryChecker(Duration.ofSeconds(2), Duration.ofSeconds(1), count);
    }

    /** Gets this many equal responses, each after the pause, and returns the last verdict. */
    private String poll(int times, long term, long remainingSeconds, Duration pause) {
        var verdict = "";
        for (int i = 0; i < times; i++) {
            nanos += pause.toNanos();
            verdict = checker.check(term, remainingSeconds, nanos, checker.isOverdue(nanos));
        }
        return verdict;
    }

    private String poll(int times, long term, long remainingSeconds) {
        return poll(times, term, remainingSeconds, LeaseExpiryChecker.PAUSE);
    }

    @Test
    void leaseOutlivesItsLastSecondByMoreThanASecond_isReported() {
        assertEquals("", poll(22, 1, 0));
        assertTrue(poll(1, 1, 0).startsWith("LEASE_NOT_LATE"));
    }

    @Test
    void ttlDoesNotCountDown_isReported() {
        assertTrue(poll(43, 1, 2).startsWith("LEASE_NOT_LATE"));
    }

    @Test
    void newLeader_mayRestartTheTtlPlusAnElectionTimeout() {
        poll(22, 1, 0);
        assertEquals("", poll(40, 2, 3));
        assertTrue(poll(1, 3, 4).startsWith("LEASE_TRUE_TTL"));
    }

    @Test
    void stalledCluster_isNotReported() {
        assertEquals("", poll(5, 1, 0, Duration.ofMinutes(1)));
    }

    @Test
    void keepAliveWithoutResponse_allowsOneMoreTtl() {
        checker = withUnknownKeepAlives(1);
        assertEquals("", poll(42, 1, 0));
        assertTrue(poll(1, 1, 0).startsWith("LEASE_NOT_LATE"));
    }

    @Test
    void leaderIsPaused_leaseKeepsItsRemainingTtl() {
        poll(3, 1, 1, Duration.ofMinutes(1));
        assertEquals("", poll(20, 1, 1));
        assertTrue(poll(11, 1, 0).startsWith("LEASE_NOT_LATE"));
    }
}
