package io.actd.persistence.environment;

import io.actd.protocol.ExtensionApi;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * A member's access to its host. Threads come from the actor system's dispatchers instead, and the network from the
 * peer transport.
 *
 * @param random used by one thread at a time
 * @param failpoints the points at which a test can inject faults
 * @param progress receives the reports of long operations on the store, from any thread
 */
@ExtensionApi
public record Environment(
        Clock clock,
        Disk disk,
        RandomGenerator random,
        Failpoints failpoints,
        MemoryBudgets memory,
        Consumer<String> progress) {
    private static final long DEFAULT_HEAP_BYTES = 1L << 30;

    /** Creates an environment with the memory budgets of a 1 GiB heap, whatever the actual heap size. */
    public Environment(Clock clock, Disk disk, RandomGenerator random, Failpoints failpoints) {
        this(clock, disk, random, failpoints, MemoryBudgets.ofHeap(DEFAULT_HEAP_BYTES));
    }

    /** Creates an environment that reports no progress. */
    public Environment(Clock clock, Disk disk, RandomGenerator random, Failpoints failpoints, MemoryBudgets memory) {
        this(clock, disk, random, failpoints, memory, line -> {});
    }

    /** Starts reporting the progress of an operation. {@code total} is 0 if it is unknown. */
    public ProgressReporter startProgress(String label, ProgressReporter.Unit unit, long total) {
        return new ProgressReporter(clock, label, unit, total, progress);
    }
}
