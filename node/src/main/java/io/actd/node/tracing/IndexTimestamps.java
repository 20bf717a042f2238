package io.actd.node.tracing;

/**
 * The times at which one stage, such as the commit, reached each index of the log; keeps the last {@link #KEPT} of them.
 * Thread-safe.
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
     * When the stage reached that index; {@code otherwise} if it has not yet. For an index older than all times kept: the oldest
     * of them.
     */
    synchronized long when(long index, long otherwise) {
        long found = otherwise;
        for (long i = reached - 1; i >= Math.max(0, reached - KEPT) && indices[(int) (i % KEPT)] >= index; i--) {
            found = nanos[(int) (i % KEPT)];
        }
        return found;
    }
}
