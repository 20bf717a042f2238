package io.actd.extensions.quota;

import io.actd.protocol.extension.RoleQuota;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The token buckets of one user, each with the tokens of one second. A request takes from all of them or from none. Guava's
 * {@code RateLimiter} can neither do that, nor tell the time to wait, nor use the member's clock. Thread-safe.
 */
final class UserRates {
    private static final double NANOS_PER_SECOND = 1e9;

    /** @param limit such as {@code 100 writes per second} */
    record Exceeded(String limit, Duration retryAfter) {}

    private enum Rate {
        REQUESTS("requests"),
        WRITES("writes"),
        WRITE_BYTES("written bytes");

        private final String unit;

        Rate(String unit) {
            this.unit = unit;
        }

        long perSecond(RoleQuota limits) {
            return switch (this) {
                case REQUESTS -> limits.getMaxRequestsPerSecond();
                case WRITES -> limits.getMaxWritesPerSecond();
                case WRITE_BYTES -> limits.getMaxWriteBytesPerSecond();
            };
        }

        long tokens(int requestBytes) {
            return this == WRITE_BYTES ? requestBytes : 1;
        }
    }

    private static final class TokenBucket {
        final Rate rate;
        /** The tokens that are missing from a full bucket. */
        double taken;

        TokenBucket(Rate rate) {
            this.rate = rate;
        }
    }

    private final List<TokenBucket> all =
            Stream.of(Rate.values()).map(TokenBucket::new).toList();
    private final List<TokenBucket> forReads = all.subList(0, 1);
    private long refilledNanos;

    UserRates(long nowNanos) {
        this.refilledNanos = nowNanos;
    }

    /**
     * Counts a request and returns null, or returns the limit that it must wait for longest. A request that is larger than a
     * bucket needs a full one, and later requests wait for the rest.
     */
    synchronized @Nullable Exceeded tryAcquire(RoleQuota limits, boolean writes, int requestBytes, long nowNanos) {
        long elapsedNanos = Math.max(0, nowNanos - refilledNanos);
        refilledNanos += elapsedNanos;
        for (var bucket : all)
            bucket.taken = Math.max(
                    0, bucket.taken - (double) bucket.rate.perSecond(limits) * elapsedNanos / NANOS_PER_SECOND);

        var needed = writes ? all : forReads;
        Exceeded longest = null;
        for (var bucket : needed) {
            long limit = bucket.rate.perSecond(limits);
            double missing = bucket.taken + Math.min(bucket.rate.tokens(requestBytes), limit) - limit;
            if (limit == 0 || missing <= 0) continue;
            var wait = Duration.ofMillis((long) Math.ceil(missing * 1000 / limit));
            if (longest == null || wait.compareTo(longest.retryAfter()) > 0)
                longest = new Exceeded(limit + " " + bucket.rate.unit + " per second", wait);
        }
        if (longest != null) return longest;
        for (var bucket : needed) {
            if (bucket.rate.perSecond(limits) > 0) bucket.taken += (double) bucket.rate.tokens(requestBytes);
        }
        return null;
    }
}
