package io.actd.bench;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/** Collects latencies from many threads. */
final class Latencies {
    private static final int MAX_SAMPLES = 4_000_000;

    private final AtomicLong count = new AtomicLong();
    private final long[] micros = new long[MAX_SAMPLES];

    void add(long nanos) {
        long at = count.getAndIncrement();
        if (at < MAX_SAMPLES) micros[(int) at] = nanos / 1000;
    }

    Sample sample(double seconds, double cpuSeconds, ServerUnderTest target, long failed) {
        int n = (int) Math.min(count.get(), MAX_SAMPLES);
        return Sample.of(Arrays.copyOf(micros, n), seconds, cpuSeconds, target.residentMib(), failed);
    }
}
