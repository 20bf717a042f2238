package io.actd.persistence.mvcc.read;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RecordCacheTest {

    private static final int CAPACITY = 256 << 10;

    private final RecordCache cache = new RecordCache(CAPACITY);

    @Test
    void moreRecordsThanCapacity_theNewestAreKeptAcrossSegments() {
        for (long main = 1; main <= 1000; main++) cache.put(main, 0, record(main));

        assertFalse(isCached(1));
        for (long main = 980; main <= 1000; main++) assertTrue(isCached(main), "revision " + main);
        assertEquals(CAPACITY, cache.allocatedBytes());
    }

    @Test
    void otherSubRevision_isAMiss() {
        cache.put(7, 1, record(7));

        assertFalse(isCached(7));
    }

    @Test
    void largeRecordOrNoCapacity_isNotCached() {
        cache.put(1, 0, new byte[CAPACITY / 2]);
        var none = new RecordCache(0);
        none.put(1, 0, new byte[0]);

        assertEquals(0, cache.allocatedBytes());
        assertFalse(none.copyTo(1, 0, ByteBuffer.wrap(new byte[0]), 0, 0));
    }

    /** Runs compiled code on real processors; {@link RecordCacheConcurrencyTest} controls the interleavings. */
    @Test
    @Timeout(60)
    void recordsOverwrittenDuringReads_noReadReturnsOtherBytes() {
        var newest = new AtomicLong();
        var reading = new AtomicBoolean(true);
        var writer = CompletableFuture.runAsync(() -> {
            for (long main = 1; reading.get(); main++) {
                cache.put(main, 0, record(main));
                newest.set(main);
            }
        });
        try {
            for (int i = 0, hits = 0; hits < 1_000 || newest.get() < 20_000; i++) {
                assertFalse(writer.isDone() || Thread.interrupted(), "only " + hits + " hits");
                // About 50 records fit, so these are next to be overwritten.
                if (isCached(newest.get() - 40 - i % 20)) hits++;
            }
        } finally {
            reading.set(false);
            writer.join();
        }
    }

    /** Fails if the cache returns other bytes than were put. */
    private boolean isCached(long main) {
        var expected = record(main);
        var actual = new byte[expected.length];
        boolean cached = cache.copyTo(main, 0, ByteBuffer.wrap(actual), 0, actual.length);
        if (cached) assertArrayEquals(expected, actual);
        return cached;
    }

    private static byte[] record(long main) {
        var random = new Random(main);
        var record = new byte[random.nextInt(10_000)];
        random.nextBytes(record);
        return record;
    }
}
