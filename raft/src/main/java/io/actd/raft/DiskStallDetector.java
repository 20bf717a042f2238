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
    private long lastBefore;

    /** Last index of the log after half of the patience. */
    private long lastHalfway;

    private int ticks;

    /**
     * Called with each tick. Once {@code patience} ticks have passed it answers, and begins to count anew.
     *
     * @param durableNow last index that is on this disk
     * @param lastIndex last index of the log
     * @param committed the commit index
     * @param patience number of ticks for which the disk may stand still
     */
    boolean standsStill(long durableNow, long lastIndex, long committed, int patience) {
        if (durableNow != durableIndex || durableNow == lastIndex) {
            durableIndex = durableNow;
            begin(lastIndex);
            return false;
        }
        ticks++;
        if (ticks <= patience / 2) {
            lastHalfway = lastIndex;
        }
        if (ticks < patience) {
            return false;
        }
        boolean othersWrite = lastHalfway > lastBefore && committed >= lastHalfway;
        begin(lastIndex);
        return othersWrite;
    }

    private void begin(long lastIndex) {
        ticks = 0;
        lastBefore = lastIndex;
        lastHalfway = lastIndex;
    }
}
