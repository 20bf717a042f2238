package io.actd.extensions.quota;

import io.actd.protocol.extension.RoleQuota;
import java.time.Duration;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The token buckets of one user, each with the tokens of one second. A request takes from all of them or from none.
 * Guava's {@code RateLimiter} can neither do that, nor tell the time to wait, nor use the member's clock. Thread-safe.
 */
final class UserRates {
    private static final double NANOS_PER_SECOND = 1e9;

    /** @param limit such as {@code 100 writes per second} */
    record Exceeded(String limit, Duration retryAfter) {}

    private static final class TokenBucket {
        final String unit;
        final ToLongFunction<RoleQuota> rate;
        /** The tokens that are missing from a full bucket. */
        double taken;

        TokenBucket(String unit, ToLongFunction<RoleQuota> rate) {
            this.unit = unit;
            this.rate = rate;
        }
    }

    private final TokenBucket requests = new TokenBucket("requests", RoleQuota::getMaxRequestsPerSecond);
    private final TokenBucket bytes = new TokenBucket("written bytes", RoleQuota::getMaxWriteBytesPerSecond);
    private final List<TokenBucket> all =
            List.of(requests, new TokenBucket("writes", RoleQuota::getMaxWritesPerSecond), bytes);
    private long refilledNanos;

    /** How long after {@link #refilledNanos} all buckets are full again, at most. */
    private double secondsToRest = 1;

    UserRates(long nowNanos) {
        this.refilledNanos = nowNanos;
    }

    /**
     * Counts a request and returns null, or returns the limit that it must wait for longest. A request that is larger
     * than a bucket needs a full one, and later requests wait for the rest.
     */
    synchronized @Nullable Exceeded tryAcquire(RoleQuota limits, boolean writes, int requestBytes, long nowNanos) {
        long elapsedNanos = Math.max(0, nowNanos - refilledNanos);
        refilledNanos += elapsedNanos;
        for (var bucket : all) {
            bucket.taken = Math.max(
                    0, bucket.taken - (double) bucket.rate.applyAsLong(limits) * elapsedNanos / NANOS_PER_SECOND);
        }
        var needed = writes ? all : List.of(requests);
        Exceeded longest = null;
        for (var bucket : needed) {
            long limit = bucket.rate.applyAsLong(limits);
            double missing = bucket.taken + Math.min(bucket == bytes ? requestBytes : 1, limit) - limit;
            if (limit == 0 || missing <= 0) continue;
            var wait = Duration.ofMillis((long) Math.ceil(missing * 1000 / limit));
            if (longest == null || wait.compareTo(longest.retryAfter()) > 0) {
                longest = new Exceeded(limit + " " + bucket.unit + " per second", wait);
            }
        }
        if (longest != null) return longest;
        take(needed, limits, requestBytes);
        return null;
    }

    private void take(List<TokenBucket> needed, RoleQuota limits, int requestBytes) {
        for (var bucket : needed) {
            if (bucket.rate.applyAsLong(limits) > 0) bucket.taken += bucket == bytes ? requestBytes : 1;
        }
        long byteRate = limits.getMaxWriteBytesPerSecond();
        secondsToRest = byteRate == 0 ? 1 : Math.max(1, bytes.taken / byteRate);
    }

    /** Returns whether all buckets are full again, so that forgetting them gives the user nothing. */
    synchronized boolean isRested(long nowNanos) {
        return (nowNanos - refilledNanos) / NANOS_PER_SECOND > secondsToRest;
    }
}
