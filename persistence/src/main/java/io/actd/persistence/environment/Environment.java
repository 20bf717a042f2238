package io.actd.persistence.environment;

import java.util.random.RandomGenerator;

/**
 * A member's access to its host. Threads come from the actor system's dispatchers instead, and the network from the
 * peer transport.
 *
 * @param random used by one thread at a time
 * @param failpoints the points at which a test can inject faults
 */
public record Environment(Clock clock, Disk disk, RandomGenerator random, Failpoints failpoints, MemoryBudgets memory) {
    private static final long DEFAULT_HEAP_BYTES = 1L << 30;

    /** Creates an environment with the memory budgets of a 1 GiB heap, whatever the actual heap size. */
    public Environment(Clock clock, Disk disk, RandomGenerator random, Failpoints failpoints) {
        this(clock, disk, random, failpoints, MemoryBudgets.ofHeap(DEFAULT_HEAP_BYTES));
    }
}
