package io.actd.node.tracing;

/**
 * Records when one stage, such as commit, reached each log index. Keeps the last {@link #CAPACITY} records.
 * Thread-safe.
 */
final class IndexTimestamps {
    private static final int CAPACITY = 4096;

    private final long[] indices = new long[CAPACITY];
    private final long[] nanos = new long[CAPACITY];
    private long recorded;

    synchronized void record(long index, long now) {
        int slot = (int) (recorded++ % CAPACITY);
        indices[slot] = index;
        nanos[slot] = now;
    }

    /**
     * Returns when the stage reached the index, or {@code otherwise} if it has not. For an evicted index, returns the
     * oldest time kept.
     */
    synchronized long timeOf(long index, long otherwise) {
        long found = otherwise;
        for (long i = recorded - 1;
                i >= Math.max(0, recorded - CAPACITY) && indices[(int) (i % CAPACITY)] >= index;
                i--) {
            found = nanos[(int) (i % CAPACITY)];
        }
        return found;
    }
}
