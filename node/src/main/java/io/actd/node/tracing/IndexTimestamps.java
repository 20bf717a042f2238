package io.actd.node.tracing;

/**
 * Records when one stage, such as commit, reached each log index. Keeps the last {@link #KEPT} records. Thread-safe.
 */
final class IndexTimestamps {
    private static final int KEPT = 4096;

    private final long[] indices = new long[KEPT];
    private final long[] nanos = new long[KEPT];
    private long reached;

    synchronized void reached(long index, long now) {
        int place = (int) (reached++ % KEPT);
        indices[place] = index;
        nanos[place] = now;
    }

    /**
     * Returns when the stage reached the index, or {@code otherwise} if it has not. For an evicted index, returns the
     * oldest time kept.
     */
    synchronized long when(long index, long otherwise) {
        long found = otherwise;
        for (long i = reached - 1; i >= Math.max(0, reached - KEPT) && indices[(int) (i % KEPT)] >= index; i--) {
            found = nanos[(int) (i % KEPT)];
        }
        return found;
    }
}
