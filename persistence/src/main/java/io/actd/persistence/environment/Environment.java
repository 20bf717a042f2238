package io.actd.persistence.environment;

import java.util.random.RandomGenerator;

/**
 * The doors that a member uses to reach the machine. Threads come from the dispatchers of the actor system, the network from
 * the peer transport.
 *
 * @param clock time
 * @param disk files
 * @param random randomness; used by one thread at a time
 * @param failpoints places at which a test can stop the member
 * @param memory limits of memory
 */
public record Environment(Clock clock, Disk disk, RandomGenerator random, Failpoints failpoints, MemoryBudgets memory) {
    private static final long DEFAULT_HEAP_BYTES = 1L << 30;

    /** With the limits of a heap of 1 GiB, whatever the heap of this process. */
    public Environment(Clock clock, Disk disk, RandomGenerator random, Failpoints failpoints) {
        this(clock, disk, random, failpoints, MemoryBudgets.ofHeap(DEFAULT_HEAP_BYTES));
    }
}
