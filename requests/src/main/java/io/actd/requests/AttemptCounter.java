package io.actd.requests;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Counts the attempts of the calls that a member refuses, to guess whether their client knows no other member.
 * Thread-safe.
 *
 * <p>etcd's Go client does not number its attempts. They have the same connection, request and deadline, but so do
 * different calls that repeat a request without a deadline, and all streams of one method.
 */
final class AttemptCounter {
    /** A client that takes its endpoints in turn may come back a few times, because its other calls take turns too. */
    private static final int MAX_ATTEMPTS_BY_CHANCE = 10;

    /** The attempts of one call have the same deadline, apart from their time on the network. */
    private static final long DEADLINE_PRECISION_NANOS = Duration.ofMillis(200).toNanos();

    private static final int MAX_CALLS = 4096;

    /** It has only hashes, so that it keeps neither a closed connection nor a large request in memory. */
    private record Key(int connection, int request, long deadline) {}

    private record Attempts(long firstNanos, long count) {}

    private final LongSupplier nanoTime;
    private final Map<Key, Attempts> calls;

    /** Creates a counter that forgets a call once it has had no attempt for {@code maxInterval}. */
    AttemptCounter(LongSupplier nanoTime, Duration maxInterval) {
        this.nanoTime = nanoTime;
        // This cache evicts the oldest call. A full one of Caffeine would decline new calls, and never count them.
        this.calls = CacheBuilder.newBuilder()
                .maximumSize(MAX_CALLS)
                .expireAfterWrite(maxInterval)
                .ticker(new Ticker() {
                    @Override
                    public long read() {
                        return nanoTime.getAsLong();
                    }
                })
                .<Key, Attempts>build()
                .asMap();
    }

    /**
     * Counts an attempt, and returns whether its call keeps returning.
     *
     * @param deadlineNanos 0 if the call has none
     */
    boolean record(Object connection, Object request, long deadlineNanos) {
        long now = nanoTime.getAsLong();
        var key = new Key(connection.hashCode(), request.hashCode(), deadlineNanos / DEADLINE_PRECISION_NANOS);
        var attempts = calls.merge(
                key, new Attempts(now, 1), (earlier, next) -> new Attempts(earlier.firstNanos(), earlier.count() + 1));
        // Different calls with the same timeout share a key only for as long as the precision.
        return attempts.count() > MAX_ATTEMPTS_BY_CHANCE && now - attempts.firstNanos() > 2 * DEADLINE_PRECISION_NANOS;
    }
}
