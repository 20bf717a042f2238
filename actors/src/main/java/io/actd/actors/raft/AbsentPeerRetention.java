package io.actd.actors.raft;

import io.actd.persistence.mvcc.space.RecordCount;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides for which peers that are down a leader keeps its log.
 *
 * <p>A peer that replays the log applies the writes faster than it completes the compactions. If it exceeded its quota
 * or its heap meanwhile, it would raise the NOSPACE alarm for the whole cluster. So the log is kept only while all that
 * the peer has missed would fit without any compaction. The limits of this member stand for those of the peer.
 */
final class AbsentPeerRetention {
    /** Covers the reboot of a large host. */
    static final Duration MAX_ABSENCE = Duration.ofHours(1);

    /** What a revision adds to the key index if its key had only one. */
    private static final long REVISION_HEAP_BYTES = 120;

    /**
     * The state of this member at one moment.
     *
     * @param added the records that the store has been given so far, including those that are compacted by now
     * @param spareQuotaBytes the room below the space quota
     * @param spareHeapBytes the room in the heap's budget for keys and revisions
     */
    record Usage(RecordCount added, long spareQuotaBytes, long spareHeapBytes) {}

    /** The usage when each peer was first missed, by the index at which its log ends. */
    private final Map<Long, Usage> usageAtIndex = new HashMap<>();

    private final long marginEntries;

    /** @param marginEntries are kept before the end of a peer's log, which a new leader can only estimate */
    AbsentPeerRetention(long marginEntries) {
        this.marginEntries = marginEntries;
    }

    /**
     * Returns the index from which the WAL must keep the entries; {@link Long#MAX_VALUE} for none.
     *
     * @param peerIndices where the log of each absent peer ends
     * @param firstIndex the first index that the WAL can and may keep
     */
    long keepFromIndex(List<Long> peerIndices, long firstIndex, Usage now) {
        usageAtIndex.keySet().retainAll(peerIndices);
        long keepFrom = Long.MAX_VALUE;
        for (long index : peerIndices) {
            var before = usageAtIndex.computeIfAbsent(index, missed -> now);
            if (index > firstIndex && fits(before, now)) {
                keepFrom = Math.min(keepFrom, Math.max(firstIndex + 1, index - marginEntries));
            }
        }
        return keepFrom;
    }

    private static boolean fits(Usage before, Usage now) {
        var missed = now.added().minus(before.added());
        // Long keys take more heap than the estimate, which shows in what this member has left.
        long spareHeapBytes = Math.min(before.spareHeapBytes(), now.spareHeapBytes());
        return missed.bytes() < before.spareQuotaBytes() && missed.records() * REVISION_HEAP_BYTES < spareHeapBytes;
    }
}
