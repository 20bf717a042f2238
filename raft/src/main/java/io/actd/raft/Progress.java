package io.actd.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's view of one peer's replication progress.
 *
 * <pre>
 *           accepted                       too far behind
 *  Probe ────────────▶ Replicate     Probe ────────────▶ Snapshot
 *        ◀────────────                     ◀────────────
 *     rejected, unreachable               failed, timed out
 * </pre>
 *
 * <p>An acknowledgement at or above the snapshot index moves the peer from Snapshot to Replicate. A peer that has only
 * lost its store gets its snapshot in any state, because the majority may need its log meanwhile.
 */
final class Progress {
    sealed interface State {}

    /**
     * The match point is unknown, so one message is sent at a time (§5.3).
     *
     * @param paused whether the next probe must wait for a response to the last one, or to a heartbeat
     */
    record Probe(boolean paused, ProbeEntries entries) implements State {}

    /** The logs match, so appends are pipelined within the in-flight window. */
    record Replicate() implements State {}

    /**
     * The entries that the peer needs are gone, so it gets a snapshot (§7).
     *
     * @param fromIndex the log's start index when the snapshot was requested; the snapshot is at least that new
     */
    record Snapshot(long fromIndex) implements State {}

    /** What is known about the entries of the last probe, which end at {@link #lastSent()}. */
    enum ProbeEntries {
        NONE,
        /** They may still be on their way. */
        SENT,
        /** An empty append has followed them, which the peer rejects if they were lost. */
        FOLLOWED
    }

    /** The transfer of a snapshot to the peer. */
    private sealed interface Transfer {}

    private record Idle() implements Transfer {}

    private record Sending() implements Transfer {}

    /** The peer has the snapshot, and has not responded to the request to install it for {@code ticks}. */
    private record Delivered(SnapshotMetadata snapshot, int ticks) implements Transfer {}

    private final InflightWindow window;
    private final int electionTicks;
    private State state = new Probe(false, ProbeEntries.NONE);
    private Transfer transfer = new Idle();

    /** [volatile] highest index known to be durable on the peer, monotonic (Figure 2). */
    private long matchIndex;

    /** [volatile] next entry to send, above {@link #matchIndex} (Figure 2). */
    private long nextIndex;

    /** The last entry sent, which in Replicate is just before {@link #nextIndex}. It may no longer be in memory. */
    private EntryId lastSent = EntryId.ZERO;

    /** Entries for this peer are being read from disk. */
    private boolean reading;

    /** The WAL had the entries that this peer last needed, and has retained the later ones since. */
    private boolean retainedInWal;

    /** [volatile] the commit index in the last append message sent. */
    private long sentCommitIndex;

    /** [volatile] the announced index in the last append message sent. */
    private long sentAnnouncedIndex;

    /** Ticks since the peer's last response (thesis §6.2). A peer that has never responded counts as long silent. */
    private long silentTicks = Integer.MAX_VALUE;

    /** Ticks since the leader began to track the peer. */
    private long trackedTicks;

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

    State state() {
        return state;
    }

    long matchIndex() {
        return matchIndex;
    }

    long nextIndex() {
        return nextIndex;
    }

    @Nullable
    SnapshotMetadata delivered() {
        return transfer instanceof Delivered delivered ? delivered.snapshot() : null;
    }

    /** Returns true if the peer has responded within the election timeout. */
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
        trackedTicks++;
        retainedInWal &= !isInactive();
    }

    /** Returns true if entries may be sent now. */
    boolean maySend() {
        return switch (state) {
            case Probe probe -> !probe.paused();
            case Replicate() -> !window.isFull();
            case Snapshot snapshot -> false;
        };
    }

    /** Returns whether these indices could let the peer commit more than those that it was last sent. */
    boolean lacks(long commitIndex, long announcedIndex) {
        return commitIndex > sentCommitIndex || announcedIndex > Math.max(sentCommitIndex, sentAnnouncedIndex);
    }

    /** Returns the last entry sent. */
    EntryId lastSent() {
        return lastSent;
    }

    /** Records that an append with these entries, possibly none, was sent. */
    void onSent(List<Entry> entries, long commitIndex, long announcedIndex) {
        sentCommitIndex = commitIndex;
        sentAnnouncedIndex = announcedIndex;
        if (probeHasEntries()) {
            state = new Probe(true, ProbeEntries.FOLLOWED);
        } else if (state instanceof Probe) {
            state = new Probe(true, entries.isEmpty() ? ProbeEntries.NONE : ProbeEntries.SENT);
        }
        if (entries.isEmpty()) return;
        lastSent = entries.getLast().id();
        if (state instanceof Replicate) nextIndex = lastSent.index() + 1;
        long bytes = 0;
        for (Entry entry : entries) bytes += entry.sizeBytes();
        window.add(lastSent.index(), bytes);
    }

    /**
     * Returns true if the next probe must be an empty append after {@link #lastSent}, which the peer rejects if the
     * entries were lost.
     */
    boolean probeHasEntries() {
        return state instanceof Probe probe && probe.entries() != ProbeEntries.NONE;
    }

    /** Records that the messages in flight may have been lost. */
    void onUnreachable() {
        switch (state) {
            case Probe probe -> restartProbe(probe.paused());
            case Replicate() -> becomeProbe(false);
            case Snapshot snapshot -> {}
        }
    }

    private void restartProbe(boolean paused) {
        state = new Probe(paused, ProbeEntries.NONE);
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

    /**
     * Returns true unless the entries that the peer needs are known to be in the WAL, or in memory, which has those
     * after {@code logStartIndex}.
     */
    boolean mayNeedSnapshot(long logStartIndex) {
        return state instanceof Snapshot || (matchIndex < logStartIndex && !retainedInWal);
    }

    /** Allows more appends after the peer has responded to a heartbeat. The last probe may have been lost. */
    void resume() {
        if (state instanceof Probe probe) state = new Probe(false, probe.entries());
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
        switch (state) {
            case Probe probe -> becomeReplicate();
            case Replicate() -> window.acknowledge(index);
            case Snapshot snapshot -> {
                var delivered = delivered();
                if (delivered != null) transfer = new Delivered(delivered, 0); // the peer is still loading it
                if (matchIndex + 1 >= firstIndex || (delivered != null && matchIndex >= delivered.index())) {
                    becomeReplicate();
                }
            }
        }
    }

    private void becomeReplicate() {
        forgetNeedlessDelivery();
        // If the entries of the probe were lost, the peer rejects the next append.
        nextIndex = Math.max(matchIndex, probeHasEntries() ? lastSent.index() : 0) + 1;
        state = new Replicate();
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
        if (state instanceof Replicate && rejectedIndex > matchIndex) {
            becomeProbe(false);
            return true;
        }
        if (!(state instanceof Probe probe)) return false;
        boolean wasLost = probe.entries() == ProbeEntries.FOLLOWED && rejectedIndex == lastSent.index();
        if (nextIndex - 1 != rejectedIndex && !wasLost) return false;
        nextIndex = Math.max(Math.min(wasLost ? nextIndex : rejectedIndex, maxMatchIndex + 1), matchIndex + 1);
        restartProbe(false);
        return true;
    }

    /** Goes back to the last index known to match, because messages may have been lost. */
    private void becomeProbe(boolean paused) {
        forgetNeedlessDelivery();
        restartProbe(paused);
        nextIndex = matchIndex + 1;
    }

    /** Goes back to the last index known to match, and waits for a heartbeat response before probing. */
    void becomePausedProbe() {
        becomeProbe(true);
    }

    private void forgetNeedlessDelivery() {
        if (transfer instanceof Delivered && !hasLostStore()) transfer = new Idle();
    }

    void becomeSnapshot(long logStartIndex) {
        state = new Snapshot(logStartIndex);
        window.clear();
    }

    void onSnapshotStarted() {
        transfer = new Sending();
    }

    /**
     * Records that no snapshot is on its way any more. If the peer needs one, another is sent after its next heartbeat
     * response.
     */
    void endSnapshot() {
        transfer = new Idle();
        if (state instanceof Snapshot) becomePausedProbe();
    }

    void onSnapshotNeeded(long index) {
        neededSnapshotIndex = index;
        var delivered = delivered();
        if (state instanceof Snapshot || delivered == null) return;
        if (index == 0 || index > delivered.index()) endSnapshot();
    }

    boolean hasLostStore() {
        return neededSnapshotIndex > 0;
    }

    /** Returns true if the peer is active, and has reported that it has its store. */
    boolean canLead() {
        return neededSnapshotIndex == 0 && !(state instanceof Snapshot) && !isInactive();
    }

    /** Returns true if a snapshot at this index would replace the peer's lost store, and none is on its way. */
    boolean needsSnapshotAt(long index) {
        return hasLostStore() && index >= neededSnapshotIndex && transfer instanceof Idle;
    }

    boolean isReceivingSnapshot() {
        return state instanceof Snapshot || (hasLostStore() && transfer instanceof Sending);
    }

    /**
     * Returns the index after which the peer still needs the entries; {@link Long#MAX_VALUE} if it is inactive. A peer
     * that is catching up after a snapshot may be inactive, because it would otherwise need a second one.
     */
    long retainAfterIndex() {
        if (state instanceof Snapshot(long fromIndex)) return fromIndex;
        return !isInactive() || catchingUp ? matchIndex : Long.MAX_VALUE;
    }

    /**
     * Returns true if the peer is inactive, but this leader has missed it for fewer than {@code maxTicks}. A new peer
     * that has acknowledged nothing does not count, because it begins with a snapshot.
     */
    boolean isRecentlyAbsent(long maxTicks) {
        boolean isSilentSinceElection = silentTicks > trackedTicks;
        return isInactive()
                && (matchIndex > 0 || isSilentSinceElection)
                && Math.min(silentTicks, trackedTicks) < maxTicks;
    }

    /** Returns the match index. Until that is known, it returns the index at which the leader probes. */
    long estimatedMatchIndex() {
        return matchIndex > 0 ? matchIndex : nextIndex - 1;
    }

    void onDelivered(SnapshotMetadata snapshot) {
        transfer = new Delivered(snapshot, 0);
        catchingUp = true;
    }

    /** Advances one tick. Returns true if a delivered snapshot has been unacknowledged for {@code timeoutTicks}. */
    boolean tickInstallTimeout(int timeoutTicks) {
        if (!(transfer instanceof Delivered(var snapshot, int ticks))) return false;
        transfer = new Delivered(snapshot, ticks + 1);
        return ticks + 1 >= timeoutTicks;
    }
}
