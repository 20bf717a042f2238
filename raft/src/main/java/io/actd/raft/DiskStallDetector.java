package io.actd.raft;

/**
 * Detects that the leader's disk has stalled while its peers' disks make progress. A majority can commit without the
 * leader's disk (thesis §10.2.1), but membership changes cannot proceed, and the leader stops applying entries
 * once its store has buffered as much as it may.
 *
 * <p>A committed entry that is missing from the local disk does not prove that the peers' disks work, since they may
 * have started writing it earlier. A stall is therefore reported only if an entry appended after the stall began is
 * committed.
 */
final class DiskStallDetector {
    private long durableIndex;

    /** Last log index when the stall began. */
    private long lastIndexAtStart;

    /** Last log index after half of the timeout. */
    private long lastIndexHalfway;

    private int ticks;

    /**
     * Call once per tick. Decides after {@code timeoutTicks} ticks without local progress, then starts counting again.
     *
     * @param currentDurableIndex last index on the local disk
     * @param lastIndex last index of the log
     * @param commitIndex the current commit index
     * @param timeoutTicks ticks for which the disk may make no progress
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
