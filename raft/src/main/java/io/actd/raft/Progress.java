package io.actd.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How much of the log one peer has, as its leader knows it.
 *
 * <pre>
 *            accepted                       too far behind
 *   PROBE ────────────▶ REPLICATE     PROBE ────────────▶ SNAPSHOT
 *         ◀────────────                     ◀────────────
 *      rejected, unreachable              failed, silent for too long
 * </pre>
 *
 * An acknowledgement at or behind the snapshot's mark leads from SNAPSHOT to REPLICATE.
 */
final class Progress {
    enum Mode {
        /** It is not known where the logs agree: one message at a time (§5.3). */
        PROBE,
        /** The logs agree up to {@link #nextIndex}: a window of messages is under way. */
        REPLICATE,
        /** The entries it needs are gone: the store is being sent (§7). */
        SNAPSHOT
    }

    private final InflightWindow window;
    private Mode mode = Mode.PROBE;

    /** [volatile] highest index known to be durable there, monotonic (Figure 2). */
    private long matchIndex;

    /** [volatile] next entry to send, above {@link #matchIndex} (Figure 2). */
    private long nextIndex;

    /** The last entry sent in REPLICATE, just before {@link #nextIndex}. It may no longer be in memory. */
    private EntryId lastSent = EntryId.ZERO;

    /** Entries for this peer are being read from disk. */
    private boolean reading;

    /** [volatile] the commit index in the last append message sent. */
    private long sentCommitIndex;

    /** PROBE: a probe is under way; the next one leaves when it, or a heartbeat, is answered. */
    private boolean paused;

    /** The peer was heard since the last check of the quorum (thesis §6.2). */
    private boolean recentlyActive;

    /** The peer was heard between the last two checks. */
    private boolean previouslyActive;

    /** SNAPSHOT: start of the log when the store was asked for. The copy is no older. */
    private long snapshotFromIndex;

    /** SNAPSHOT: mark of the store that has arrived at the peer; null while it is still being sent. */
    private @Nullable SnapshotMetadata delivered;

    private int ticksSinceDelivery;

    Progress(RaftConfig config, long nextIndex) {
        this.window = new InflightWindow(config.maxInflightMessages(), config.maxInflightBytes());
        this.nextIndex = nextIndex;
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

    boolean recentlyActive() {
        return recentlyActive;
    }

    void markActive() {
        recentlyActive = true;
    }

    void resetActivity() {
        previouslyActive = recentlyActive;
        recentlyActive = false;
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

    /** A message with these entries, possibly none, is sent. */
    void onSent(List<Entry> entries, long commitIndex) {
        sentCommitIndex = commitIndex;
        if (mode == Mode.PROBE) {
            paused = true;
        } else if (!entries.isEmpty()) {
            lastSent = entries.get(entries.size() - 1).id();
            nextIndex = lastSent.index() + 1;
            long bytes = 0;
            for (Entry entry : entries) {
                bytes += entry.sizeBytes();
            }
            window.add(lastSent.index(), bytes);
        }
    }

    /** False if entries for this peer are being read already. */
    boolean beginReading() {
        boolean begins = !reading;
        reading = true;
        return begins;
    }

    void endReading() {
        reading = false;
    }

    /** The peer answers: a probe that was lost may be sent again. */
    void resume() {
        paused = false;
    }

    /**
     * The peer holds everything up to {@code index}, durably.
     *
     * @param firstIndex first index of the leader's log; after a snapshot the peer can only go on from there
     */
    void onAccepted(long index, long firstIndex) {
        matchIndex = Math.max(matchIndex, index);
        nextIndex = Math.max(nextIndex, matchIndex + 1);
        switch (mode) {
            case PROBE -> becomeReplicate();
            case REPLICATE -> window.acknowledge(index);
            case SNAPSHOT -> {
                if (matchIndex + 1 >= firstIndex || (delivered != null && matchIndex >= delivered.index())) {
                    becomeReplicate();
                }
            }
        }
    }

    private void becomeReplicate() {
        mode = Mode.REPLICATE;
        delivered = null;
        window.clear();
        nextIndex = matchIndex + 1;
    }

    /**
     * The peer has rejected a message: its entry at {@code rejectedIndex} is missing or has another term.
     *
     * @param maxMatchIndex furthest index at which the logs can still agree
     * @return false if the answer is late and tells nothing new
     */
    boolean onRejected(long rejectedIndex, long maxMatchIndex) {
        switch (mode) {
            case PROBE -> {
                if (nextIndex - 1 != rejectedIndex) {
                    return false;
                }
                nextIndex = Math.max(Math.min(rejectedIndex, maxMatchIndex + 1), matchIndex + 1);
                paused = false;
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

    /** Messages may be lost: goes back to the last place where the logs are known to agree. */
    void becomeProbe() {
        mode = Mode.PROBE;
        delivered = null;
        paused = false;
        window.clear();
        nextIndex = matchIndex + 1;
    }

    /** As {@link #becomeProbe()}, but only once the peer has answered a heartbeat. */
    void becomePausedProbe() {
        becomeProbe();
        paused = true;
    }

    void becomeSnapshot(long logStartIndex) {
        mode = Mode.SNAPSHOT;
        snapshotFromIndex = logStartIndex;
        delivered = null;
        ticksSinceDelivery = 0;
        window.clear();
    }

    /** The log behind this index will be sent to the peer; {@link Long#MAX_VALUE} if the peer does not answer. */
    long retainAfterIndex() {
        if (mode == Mode.SNAPSHOT) {
            return snapshotFromIndex;
        }
        return recentlyActive || previouslyActive ? matchIndex : Long.MAX_VALUE;
    }

    void delivered(SnapshotMetadata snapshot) {
        delivered = snapshot;
        ticksSinceDelivery = 0;
    }

    /** One tick passed; true if a delivered store has not been acknowledged for {@code timeoutTicks}. */
    boolean tickInstallTimeout(int timeoutTicks) {
        return mode == Mode.SNAPSHOT && delivered != null && ++ticksSinceDelivery >= timeoutTicks;
    }

    @Override
    public String toString() {
        return mode + " match=" + matchIndex + " next=" + nextIndex;
    }
}
