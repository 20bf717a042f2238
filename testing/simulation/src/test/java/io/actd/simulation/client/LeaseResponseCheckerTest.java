package io.actd.simulation.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.client.LeaseResponseChecker.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Feeds the checker correct responses, or one wrong response among them. */
class LeaseResponseCheckerTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long MAX_LATENCY_NANOS = 200_000_000L;
    private static final Limits LIMITS = new Limits(1.1, 0.9, SECOND, SECOND);
    private static final int SEEDS = 250;
    private static final int HALF_TTL_SECONDS = 20;
    /**
     * Half the TTL, plus two checkpoints, a tick and a commit, each rounded up, plus the second that a new leader adds.
     */
    private static final int MAX_CHECKPOINTED_SECONDS = HALF_TTL_SECONDS + 6;

    /** A wrong response, with the invariant that it violates. */
    private enum WrongResponse {
        RENEWED_AFTER_EXPIRY("LEASE_STAYS_GONE"),
        ALIVE_AFTER_EXPIRY("LEASE_STAYS_GONE"),
        GONE_TOO_EARLY("LEASE_NOT_EARLY"),
        ALIVE_TOO_LATE("LEASE_NOT_LATE"),
        MORE_LEFT_THAN_GRANTED("LEASE_TRUE_TTL"),
        LESS_LEFT_THAN_PROMISED("LEASE_TRUE_TTL"),
        MORE_LEFT_THAN_RECORDED("LEASE_NEVER_GROWS"),
        AS_MUCH_LEFT_AS_BEFORE("LEASE_NEVER_GROWS"),
        ALIVE_LONGER_THAN_RECORDED("LEASE_NOT_LATE");

        private final String rule;

        WrongResponse(String rule) {
            this.rule = rule;
        }
    }

    /** One lease at a member with an inexact clock, within the limits. It is renewed a few times, then expires. */
    private static final class LeaseRun {
        final SplittableRandom random;
        final long ttlSeconds;
        final double clock;
        final LeaseResponseChecker lease;
        final List<String> violations = new ArrayList<>();
        long renewed; // when the member renewed it
        long lastRenewalCall; // when the last renewal was requested
        long now;

        LeaseRun(long seed) {
            random = new SplittableRandom(seed);
            ttlSeconds = 2 + random.nextInt(8);
            clock = 0.9 + random.nextDouble(0.2);
            long call = random.nextLong(SECOND);
            lease = new LeaseResponseChecker(7, "key", ttlSeconds, LIMITS, call, renew(call));
            for (int left = random.nextInt(5); left > 0; left--) {
                now += random.nextLong(lease.ttlNanos() / 2);
                if (random.nextBoolean()) poll();
                collect(lease.checkRenewed(now, renew(now)));
            }
            while (now < expiry()) {
                poll();
                now += random.nextLong(SECOND);
            }
        }

        /** Renews the lease by a call at that time, and returns the time of the response. */
        private long renew(long call) {
            lastRenewalCall = call;
            renewed = call + random.nextLong(MAX_LATENCY_NANOS);
            now = renewed + random.nextLong(MAX_LATENCY_NANOS);
            return now;
        }

        long expiry() {
            return renewed + (long) (lease.ttlNanos() / clock);
        }

        private void poll() {
            long asked = now;
            if (asked >= expiry()) return;
            collect(lease.checkAlive(asked, 0));
            long left = lease.ttlNanos() - (long) ((asked - renewed) * clock);
            collect(lease.checkRemainingTtl(left / SECOND, asked, asked + random.nextLong(MAX_LATENCY_NANOS), 0));
        }

        void collect(String what) {
            if (!what.isEmpty()) violations.add(what.substring(0, what.indexOf(' ')));
        }

        /** Returns a time longer than a lease with this TTL may exist. */
        long maxLifetime() {
            return (long) ((lease.ttlNanos() + 2 * SECOND) / LIMITS.slowestClock());
        }

        /** Returns another lease, for which a stable leader has just reported that half of its TTL remains. */
        LeaseResponseChecker halfExpiredLease() {
            var other = new LeaseResponseChecker(8, "other", 2 * HALF_TTL_SECONDS, LIMITS, now, now);
            now += HALF_TTL_SECONDS * SECOND;
            collect(other.checkRemainingTtl(HALF_TTL_SECONDS, now, now, 0));
            return other;
        }

        void inject(WrongResponse wrongResponse) {
            long little = 1 + random.nextLong(SECOND / 2);
            switch (wrongResponse) {
                case RENEWED_AFTER_EXPIRY -> {
                    collect(lease.checkGone(now + MAX_LATENCY_NANOS));
                    collect(lease.checkRenewed(now + MAX_LATENCY_NANOS + little, now + SECOND));
                }
                case ALIVE_AFTER_EXPIRY -> {
                    collect(lease.checkGone(now + MAX_LATENCY_NANOS));
                    collect(lease.checkAlive(now + MAX_LATENCY_NANOS + little, 0));
                }
                case GONE_TOO_EARLY ->
                    collect(lease.checkGone(
                            lastRenewalCall + (long) (lease.ttlNanos() / LIMITS.fastestClock()) - little));
                case ALIVE_TOO_LATE ->
                    collect(lease.checkAlive(renewed + MAX_LATENCY_NANOS + maxLifetime() + little, 0));
                case MORE_LEFT_THAN_GRANTED ->
                    collect(lease.checkRemainingTtl(ttlSeconds + 2 + random.nextInt(5), now, now, 0));
                case LESS_LEFT_THAN_PROMISED -> {
                    long at = lastRenewalCall + random.nextLong(lease.ttlNanos() / 4);
                    double least = lease.ttlNanos() - (at - lastRenewalCall) * LIMITS.fastestClock();
                    collect(lease.checkRemainingTtl((long) (least / SECOND) - 1, at, at, 0));
                }
                case MORE_LEFT_THAN_RECORDED -> {
                    var half = halfExpiredLease();
                    collect(half.checkRemainingTtl(
                            MAX_CHECKPOINTED_SECONDS + 1 + random.nextInt(5), now + little, now + SECOND, now));
                }
                case AS_MUCH_LEFT_AS_BEFORE -> {
                    var half = halfExpiredLease();
                    collect(half.checkRemainingTtl(HALF_TTL_SECONDS, now + 3 * SECOND + little, now + 4 * SECOND, 0));
                }
                case ALIVE_LONGER_THAN_RECORDED -> {
                    var half = halfExpiredLease();
                    long maxLifetime = (long) ((MAX_CHECKPOINTED_SECONDS + 1) * SECOND / LIMITS.slowestClock());
                    collect(half.checkAlive(now + maxLifetime + little, now));
                }
            }
        }
    }

    @Test
    void correctResponses_areAccepted() {
        for (long seed = 0; seed < SEEDS * WrongResponse.values().length; seed++) {
            var run = new LeaseRun(seed);
            run.collect(run.lease.checkGone(Math.max(run.now, run.expiry())));
            assertEquals(List.of(), run.violations, "seed " + seed);
        }
    }

    @ParameterizedTest
    @EnumSource
    void wrongResponse_violatesExpectedInvariant(WrongResponse wrongResponse) {
        for (long seed = 0; seed < SEEDS; seed++) {
            var run = new LeaseRun(seed);
            run.inject(wrongResponse);
            assertEquals(List.of(wrongResponse.rule), run.violations, wrongResponse + " of seed " + seed);
        }
    }

    /** Spec L-6, L-7: each new leader may start from the checkpointed TTL again. */
    @Test
    void successiveLeaders_mayEachRestoreCheckpointedTtl() {
        var run = new LeaseRun(1);
        var half = run.halfExpiredLease();
        long later = run.now + HALF_TTL_SECONDS * SECOND;
        run.collect(half.checkRemainingTtl(MAX_CHECKPOINTED_SECONDS, later, later, later));
        run.collect(half.checkRemainingTtl(MAX_CHECKPOINTED_SECONDS, 2 * later, 2 * later, 2 * later));
        assertEquals(List.of(), run.violations);
    }

    /** A keep-alive without a response may have renewed the lease, even later. */
    @Test
    void keepAliveWithUnknownOutcome_mayHaveRestoredFullTtl() {
        var run = new LeaseRun(1);
        var half = run.halfExpiredLease();
        half.onRenewalAttempt(run.now + 7 * SECOND);
        run.collect(half.checkRemainingTtl(2 * HALF_TTL_SECONDS, run.now + 7 * SECOND, run.now + 8 * SECOND, 0));
        assertEquals(List.of(), run.violations);
    }

    /**
     * Once its client has sent a revocation, a lease may be gone at any time, and any lower remaining TTL is allowed.
     */
    @Test
    void revokedLease_mayBeGoneAtOnce() {
        var run = new LeaseRun(1);
        run.lease.onRevokeSent();
        run.collect(run.lease.checkRemainingTtl(0, run.lastRenewalCall, run.lastRenewalCall, 0));
        run.collect(run.lease.checkGone(run.lastRenewalCall + 1));
        assertEquals(List.of(), run.violations);
        assertTrue(run.lease.isGone());
    }
}
