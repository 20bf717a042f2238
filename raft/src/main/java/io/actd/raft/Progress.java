package io.actd.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's view of one peer's replication progress.
 *
 * <pre>
 *           accepted                       too far behind
 *  PROBE ────────────▶ REPLICATE     PROBE ────────────▶ SNAPSHOT
 *        ◀────────────                     ◀────────────
 *     rejected, unreachable               failed, timed out
 * </pre>
 *
 * <p>An acknowledgement at or above the snapshot index moves the peer from SNAPSHOT to REPLICATE. A peer that has only lost its store
 * gets its snapshot in any mode, because the majority may need its log meanwhile.
 */
final class Progress {
    enum Mode {
        /** The match point is unknown: one message at a time (§5.3). */
        PROBE,
        /** The logs match: appends are pipelined, limited by the in-flight window. */
        REPLICATE,
        /** The entries that the peer needs are gone: a snapshot is being sent (§7). */
        SNAPSHOT
    }

    private final InflightWindow window;
    private Mode mode = Mode.PROBE;

    /** [volatile] highest index known to be durable on the peer, monotonic (Figure 2). */
    private long matchIndex;

    /** [volatile] next entry to send, above {@link #matchIndex} (Figure 2). */
    private long nextIndex;

    /** The last entry sent, which in REPLICATE is just before {@link #nextIndex}. It may no longer be in memory. */
    private EntryId lastSent = EntryId.ZERO;

    /** PROBE: the entries up to {@link #lastSent} may still be on their way. */
    private boolean probeHasEntries;

    /** PROBE: an empty append has followed those entries. */
    private boolean probeRepeated;

    /** Entries for this peer are being read from disk. */
    private boolean reading;

    /** The WAL had the entries that this peer last needed, and has retained the later ones since. */
    private boolean retainedInWal;

    /** [volatile] the commit index in the last append message sent. */
    private long sentCommitIndex;

    /** PROBE: a probe is in flight; the next is sent after a response to it or to a heartbeat. */
    private boolean paused;

    private final int electionTicks;

    /** Ticks since the peer's last response (thesis §6.2). A peer that has never responded counts as long silent. */
    private long silentTicks = Integer.MAX_VALUE;

    /** SNAPSHOT: the log's start index when the snapshot was requested. The snapshot is at least that new. */
    private long snapshotFromIndex;

    /** The snapshot that the peer has received; null while it is still being sent. */
    private @Nullable SnapshotMetadata delivered;

    private int ticksSinceDelivery;
    private boolean sendingSnapshot;

    /** From the peer's last {@link Message.HeartbeatResponse}; -1 before the first. */
    private long neededSnapshotIndex = -1;

    /** The peer has received a snapshot, and has not yet reached the entries that the leader has in memory. */
    private boolean catchingUp;

    Progress(RaftConfig config, long nextIndex) {
        this.electionTicks = config.electionTicks();
        this.window = new InflightWindow(config.maxInflightMessages(), config.maxInflightBytes());
        this.nextIndex = nextIndex;
    }

    void resizeWindow(long maxBytes) {
        window.resize(maxBytes);
    }

    Mode mode() {
        return mode;
    }

    long matchIndex() {
        return matchIndex;
    }

    long nextIndex() {
        return nextIndex;
    }

    @Nullable
    SnapshotMetadata delivered() {
        return delivered;
    }

    /** True if the peer has responded within the election timeout. */
    boolean recentlyActive() {
        return silentTicks < electionTicks;
    }

    private boolean isInactive() {
        return silentTicks >= 2L * electionTicks;
    }

    void markActive() {
        silentTicks = 0;
    }

    void tick() {
        silentTicks++;
        retainedInWal &= !isInactive();
    }

    /** True if entries may be sent now. */
    boolean maySend() {
        return switch (mode) {
            case PROBE -> !paused;
            case REPLICATE -> !window.isFull();
            case SNAPSHOT -> false;
        };
    }

    long sentCommitIndex() {
        return sentCommitIndex;
    }

    /** The last entry sent while {@link #mode} is REPLICATE. */
    EntryId lastSent() {
        return lastSent;
    }

    /** Records that an append with these entries, possibly none, was sent. */
    void onSent(List<Entry> entries, long commitIndex) {
        sentCommitIndex = commitIndex;
        paused = mode == Mode.PROBE;
        probeRepeated = probeHasEntries;
        if (entries.isEmpty()) {
            return;
        }
        lastSent = entries.getLast().id();
        if (mode == Mode.PROBE) {
            probeHasEntries = true;
        } else {
            nextIndex = lastSent.index() + 1;
        }
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += entry.sizeBytes();
        }
        window.add(lastSent.index(), bytes);
    }

    /** True if the next probe must be an empty append after {@link #lastSent}, which the peer rejects if the entries were lost. */
    boolean probeHasEntries() {
        return probeHasEntries;
    }

    /** Records that the messages in flight may have been lost. */
    void onUnreachable() {
        if (mode == Mode.REPLICATE) {
            becomeProbe();
        }
        forgetInflight();
    }

    private void forgetInflight() {
        probeHasEntries = false;
        window.clear();
    }

    /** Returns false if a disk read for this peer is already in progress. */
    boolean beginReading() {
        boolean begins = !reading;
        reading = true;
        return begins;
    }

    void endReading(boolean found) {
        reading = false;
        retainedInWal = found;
    }

    /** True unless the entries that the peer needs are known to be in the WAL, or in memory, which has those after {@code logStartIndex}. */
    boolean mayNeedSnapshot(long logStartIndex) {
        return mode == Mode.SNAPSHOT || (matchIndex < logStartIndex && !retainedInWal);
    }

    /** Allows more appends after the peer has responded to a heartbeat. The last probe may have been lost. */
    void resume() {
        paused = false;
        window.onHeartbeatResponse();
    }

    /**
     * Records that the peer has durably stored everything up to {@code index}.
     *
     * @param firstIndex first index of the leader's in-memory log; a peer that has reached it no longer needs a
     *     snapshot
     */
    void onAccepted(long index, long firstIndex) {
        matchIndex = Math.max(matchIndex, index);
        nextIndex = Math.max(nextIndex, matchIndex + 1);
        if (matchIndex + 1 >= firstIndex) catchingUp = false;
        switch (mode) {
            case PROBE -> becomeReplicate();
            case REPLICATE -> window.acknowledge(index);
            case SNAPSHOT -> {
                ticksSinceDelivery = 0; // the peer is still loading the snapshot
                if (matchIndex + 1 >= firstIndex || (delivered != null && matchIndex >= delivered.index())) {
                    becomeReplicate();
                }
            }
        }
    }

    private void becomeReplicate() {
        mode = Mode.REPLICATE;
        if (!hasLostStore()) delivered = null;
        // If the entries of the probe were lost, the peer rejects the next append.
        nextIndex = Math.max(matchIndex, probeHasEntries ? lastSent.index() : 0) + 1;
        probeHasEntries = false;
        window.acknowledge(matchIndex);
    }

    /**
     * Records that the peer rejected an append because its entry at {@code rejectedIndex} is missing or has another
     * term.
     *
     * @param maxMatchIndex highest index at which the logs can still match
     * @return false if the rejection is stale
     */
    boolean onRejected(long rejectedIndex, long maxMatchIndex) {
        switch (mode) {
            case PROBE -> {
                boolean wasLost = probeHasEntries && probeRepeated && rejectedIndex == lastSent.index();
                if (nextIndex - 1 != rejectedIndex && !wasLost) {
                    return false;
                }
                nextIndex = Math.max(Math.min(wasLost ? nextIndex : rejectedIndex, maxMatchIndex + 1), matchIndex + 1);
                paused = false;
                forgetInflight();
                return true;
            }
            case REPLICATE -> {
                if (rejectedIndex <= matchIndex) {
                    return false;
                }
                becomeProbe();
                return true;
            }
            case SNAPSHOT -> {
                return false;
            }
        }
        throw new AssertionError(mode);
    }

    /** Goes back to the last index known to match, because messages may have been lost. */
    void becomeProbe() {
        mode = Mode.PROBE;
        if (!hasLostStore()) delivered = null;
        paused = false;
        forgetInflight();
        nextIndex = matchIndex + 1;
    }

    /** Like {@link #becomeProbe()}, but waits for a heartbeat response before probing. */
    void becomePausedProbe() {
        becomeProbe();
        paused = true;
    }

    void becomeSnapshot(long logStartIndex) {
        mode = Mode.SNAPSHOT;
        snapshotFromIndex = logStartIndex;
        forgetInflight();
    }

    void onSnapshotStarted() {
        sendingSnapshot = true;
        delivered = null;
    }

    /** Records that no snapshot is on its way any more. If the peer needs one, another is sent after its next heartbeat response. */
    void endSnapshot() {
        sendingSnapshot = false;
        delivered = null;
        if (mode == Mode.SNAPSHOT) becomePausedProbe();
    }

    void onSnapshotNeeded(long index) {
        neededSnapshotIndex = index;
        if (mode != Mode.SNAPSHOT && delivered != null && (index == 0 || index > delivered.index())) endSnapshot();
    }

    boolean hasLostStore() {
        return neededSnapshotIndex > 0;
    }

    /** True if the peer is active, and has reported that it has its store. */
    boolean canLead() {
        return neededSnapshotIndex == 0 && mode != Mode.SNAPSHOT && !isInactive();
    }

    /** True if a snapshot at this index would replace the peer's lost store, and none is on its way. */
    boolean needsSnapshotAt(long index) {
        return hasLostStore() && index >= neededSnapshotIndex && !sendingSnapshot && delivered == null;
    }

    boolean isReceivingSnapshot() {
        return mode == Mode.SNAPSHOT || (hasLostStore() && sendingSnapshot);
    }

    /**
     * The peer still needs the entries after this index; {@link Long#MAX_VALUE} if it is inactive. A peer that is catching up
     * after a snapshot may be inactive, because it would otherwise need a second one.
     */
    long retainAfterIndex() {
        if (mode == Mode.SNAPSHOT) {
            return snapshotFromIndex;
        }
        return !isInactive() || catchingUp ? matchIndex : Long.MAX_VALUE;
    }

    void delivered(SnapshotMetadata snapshot) {
        delivered = snapshot;
        sendingSnapshot = false;
        catchingUp = true;
        ticksSinceDelivery = 0;
    }

    /** Advances one tick. Returns true if a delivered snapshot has been unacknowledged for {@code timeoutTicks}. */
    boolean tickInstallTimeout(int timeoutTicks) {
        return delivered != null && ++ticksSinceDelivery >= timeoutTicks;
    }
}
