package io.actd.node;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;

/**
 * Gives unused memory back to the system. The serial collector, which {@code bin/actd} chooses, never does so by itself: it takes
 * more memory for old objects until the limit of the heap, however many of them are garbage.
 *
 * <p>A collection stops the member, for some 50 ms and a millisecond for each MiB that lives. So this class waits for a quiet
 * moment. A member that is never quiet usually spends at most half a percent of its time on collections. Large heaps are left to
 * the JVM.
 */
final class SpareMemory {
    private static final long MIB = 1 << 20;
    private static final long MOST_LIVING_BYTES = 400 * MIB;
    private static final long WORTH_A_QUIET_MOMENT_BYTES = 12 * MIB;
    private static final long WORTH_A_PAUSE_BYTES = 16 * MIB;

    /** Time between two collections of a busy member, as a multiple of the time that the first one took. */
    private static final int WORK_PER_PAUSE = 200;

    /** Large values leave hundreds of MiB of garbage each second. Then collections may take a tenth of the time. */
    private static final long FLOOD_BYTES = 128 * MIB;

    private static final int WORK_PER_PAUSE_IN_A_FLOOD = 10;

    private static final Duration PERIOD = Duration.ofSeconds(1);

    /** Processor time of a quiet period. */
    private static final Duration QUIET = Duration.ofMillis(250);

    private SpareMemory() {}

    /** Begins to watch the heap, if its collector is the serial one. */
    static void watch() {
        ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getName().equals("Tenured Gen")) // of the serial collector alone
                .findAny()
                .ifPresent(old ->
                        Thread.ofPlatform().daemon().name("actd-spare-memory").start(() -> watch(old)));
    }

    private static void watch(MemoryPoolMXBean old) {
        var before = processorTime();
        long collected = System.nanoTime();
        long pause = Duration.ofMillis(100).toNanos();
        while (true) {
            try {
                Thread.sleep(PERIOD);
            } catch (InterruptedException e) {
                return;
            }
            boolean quiet = processorTime().minus(before).compareTo(QUIET) <= 0;
            long pausesAgo = (System.nanoTime() - collected) / Math.max(1, pause);
            long living = old.getCollectionUsage().getUsed();
            if (isWorthIt(living, old.getUsage().getUsed() - living, quiet, pausesAgo)) {
                long start = System.nanoTime();
                System.gc();
                collected = System.nanoTime();
                pause = collected - start;
            }
            before = processorTime();
        }
    }

    private static Duration processorTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /**
     * @param livingBytes after the last collection, 0 before the first
     * @param newBytes that came since then, most of them garbage
     * @param pausesAgo the time since the last collection, as a multiple of the time that it took
     */
    static boolean isWorthIt(long livingBytes, long newBytes, boolean quiet, long pausesAgo) {
        if (livingBytes > MOST_LIVING_BYTES) return false;
        if (quiet) return newBytes >= WORTH_A_QUIET_MOMENT_BYTES;
        return newBytes >= WORTH_A_PAUSE_BYTES
                && pausesAgo >= (newBytes >= FLOOD_BYTES ? WORK_PER_PAUSE_IN_A_FLOOD : WORK_PER_PAUSE);
    }
}
