package io.actd.actors;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates request IDs that are unique across members and restarts (spec FM-41): 16 bits of the member ID, 40 bits of
 * the start time in milliseconds, then a counter that may overflow into the time.
 */
final class RequestIdGenerator {
    private static final long LOW_48 = (1L << 48) - 1;

    private final long prefix;
    private final AtomicLong suffix;

    RequestIdGenerator(long memberId, long startEpochMillis) {
        this.prefix = memberId << 48;
        this.suffix = new AtomicLong((startEpochMillis << 8) & LOW_48);
    }

    long next() {
        return prefix | (suffix.incrementAndGet() & LOW_48);
    }
}
