package io.actd.raft;

/**
 * Detects that a leader's own disk stands still while the disks of the others do not. A majority commits without that
 * disk (thesis §10.2.1). But leases and changes of members wait for it, since the leader decides about them alone, from
 * what it has applied.
 *
 * <p>A committed entry that this disk lacks does not prove that the other disks work: they may have begun to write it
 * before. So an entry must be committed that came after this disk stood still.
 */
final class DiskStallDetector {
    private long durableIndex;

    /** Last index of the log when the disk began to stand still. */
    private long lastIndexAtStart;

    /** Last index of the log after half of the patience. */
    private long lastIndexHalfway;

    private int ticks;

    /**
     * Called with each tick. Once {@code timeoutTicks} ticks have passed it answers, and begins to count anew.
     *
     * @param currentDurableIndex last index that is on this disk
     * @param lastIndex last index of the log
     * @param commitIndex the commit index
     * @param timeoutTicks number of ticks for which the disk may stand still
     */
    boolean isStalled(long currentDurableIndex, long lastIndex, long commitIndex, int timeoutTicks) {
        if (currentDurableIndex != durableIndex || currentDurableIndex == lastIndex) {
            durableIndex = currentDurableIndex;
            reset(lastIndex);
            return false;
        }
        ticks++;
        if (ticks <= timeoutTicks / 2) {
            lastIndexHalfway = lastIndex;
        }
        if (ticks < timeoutTicks) {
            return false;
        }
        boolean peersProgressed = lastIndexHalfway > lastIndexAtStart && commitIndex >= lastIndexHalfway;
        reset(lastIndex);
        return peersProgressed;
    }

    private void reset(long lastIndex) {
        ticks = 0;
        lastIndexAtStart = lastIndex;
        lastIndexHalfway = lastIndex;
    }
}
