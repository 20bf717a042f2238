package io.actd.node;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;

/**
 * Requests a concurrent collection when the heap is much larger than its content (ADR 9).
 *
 * <p>G1 grows a heap that is far below its maximum as soon as young collections take a few percent of the time. It shrinks the heap
 * only in a concurrent cycle, which it does not start while most of the heap is free.
 */
final class HeapShrinker implements Runnable {

    private static final long INTERVAL_MILLIS = 500;

    /** The pause after a cycle is this many times its duration. */
    private static final int PAUSE_FACTOR = 5;

    private HeapShrinker() {}

    /** Starts a daemon thread, which does nothing unless explicit collections are concurrent. */
    static void start() {
        Thread.ofPlatform().name("actd-heap-shrinker").daemon().start(new HeapShrinker());
    }

    @Override
    public void run() {
        try {
            Thread.sleep(INTERVAL_MILLIS);
            if (ManagementFactory.getRuntimeMXBean().getInputArguments().contains("-XX:+ExplicitGCInvokesConcurrent"))
                monitor(ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getInit());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void monitor(long initialBytes) throws InterruptedException {
        var runtime = Runtime.getRuntime();
        // The lowest usage since the last cycle, which is an upper bound of the live data at that time.
        long liveBytes = Long.MAX_VALUE;
        while (true) {
            liveBytes = Math.min(liveBytes, runtime.totalMemory() - runtime.freeMemory());
            long cycleNanos = 0;
            if (runtime.totalMemory() > Math.max(initialBytes * 5 / 4, 2 * liveBytes)) {
                long startNanos = System.nanoTime();
                System.gc();
                cycleNanos = System.nanoTime() - startNanos;
                liveBytes = runtime.totalMemory() - runtime.freeMemory();
            }
            Thread.sleep(Math.max(INTERVAL_MILLIS, PAUSE_FACTOR * TimeUnit.NANOSECONDS.toMillis(cycleNanos)));
        }
    }
}
