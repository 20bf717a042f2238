package io.actd.node;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.TimeUnit;

/**
 * Requests a collection when the heap is much larger than its content (ADR 9).
 *
 * <p>G1 grows a heap that is far below its maximum as soon as young collections take a few percent of the time. It
 * shrinks the heap only in a concurrent cycle, which it does not start while most of the heap is free.
 *
 * <p>JDK 25's serial collector grows the old generation to its maximum before it collects it, however little is live.
 */
final class HeapShrinker implements Runnable {

    private static final long INTERVAL_MILLIS = 500;

    /** The pause after a cycle is this many times its duration. */
    private static final int PAUSE_FACTOR = 5;

    /** The same for a full collection, which stops all threads. */
    private static final int FULL_PAUSE_FACTOR = 100;

    private static final String SERIAL_OLD_GENERATION = "Tenured Gen";

    private HeapShrinker() {}

    /**
     * Starts a daemon thread, which does nothing unless the collector is serial or explicit collections are concurrent.
     */
    static void start() {
        Thread.ofPlatform().name("actd-heap-shrinker").daemon().start(new HeapShrinker());
    }

    @Override
    public void run() {
        try {
            Thread.sleep(INTERVAL_MILLIS);
            for (var pool : ManagementFactory.getMemoryPoolMXBeans()) {
                if (pool.getName().equals(SERIAL_OLD_GENERATION)) monitorSerial(pool);
            }
            if (ManagementFactory.getRuntimeMXBean().getInputArguments().contains("-XX:+ExplicitGCInvokesConcurrent")) {
                monitorConcurrent(
                        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getInit());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void monitorSerial(MemoryPoolMXBean oldGeneration) throws InterruptedException {
        while (true) {
            var usage = oldGeneration.getUsage();
            long liveBytes = oldGeneration.getCollectionUsage().getUsed();
            // A full collection leaves 40 % of the generation free, so it reaches this usage without growing.
            boolean due = usage.getUsed() > Math.max(usage.getInit(), liveBytes * 3 / 2);
            Thread.sleep(Math.max(INTERVAL_MILLIS, due ? FULL_PAUSE_FACTOR * collect() : 0));
        }
    }

    private static void monitorConcurrent(long initialBytes) throws InterruptedException {
        var runtime = Runtime.getRuntime();
        // The lowest usage since the last cycle, which is an upper bound of the live data at that time.
        long liveBytes = Long.MAX_VALUE;
        while (true) {
            liveBytes = Math.min(liveBytes, runtime.totalMemory() - runtime.freeMemory());
            long cycleMillis = 0;
            if (runtime.totalMemory() > Math.max(initialBytes * 5 / 4, 2 * liveBytes)) {
                cycleMillis = collect();
                liveBytes = runtime.totalMemory() - runtime.freeMemory();
            }
            Thread.sleep(Math.max(INTERVAL_MILLIS, PAUSE_FACTOR * cycleMillis));
        }
    }

    /** Returns the duration of the collection in milliseconds. */
    private static long collect() {
        long startNanos = System.nanoTime();
        System.gc();
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }
}
