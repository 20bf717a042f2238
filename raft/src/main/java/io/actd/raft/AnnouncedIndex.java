package io.actd.raft;

/**
 * The index up to which the leader tells the other voters that its log is durable. A follower commits these entries as
 * soon as it has synced them too, which is half a round trip before the leader learns of it (ADR 27).
 */
final class AnnouncedIndex {
    /** Reads wait for the announced entries, so they must not take long to cross a narrow link. */
    private static final long MAX_UNCOMMITTED_BYTES = 128 << 10;

    private final RaftState state;

    /** [volatile] monotonic; 0 until the first announcement of this term. */
    private long index;

    private long commitIndexAtLastTick;

    /** The entries up to here have been committed for at least one tick. */
    private long commitIndexBeforeLastTick;

    private int pausedTicks;

    AnnouncedIndex(RaftState state) {
        this.state = state;
    }

    /** Returns the highest index that any follower may have been told. */
    long highest() {
        return index;
    }

    /** Returns the index that this peer may be told. The disk of a learner is no part of a majority. */
    long forPeer(long peer) {
        return state.membership().isVoter(peer) ? index : 0;
    }

    /**
     * Advances to the durable index if any two voters are a majority. Only the leader commits a conf change, or an
     * entry that {@link RaftConfig#mayAnnounce} excludes.
     */
    void advance(long uncommittedBytes) {
        if (state.membership().quorum() != 2) return;
        if (state.hasUnappliedConfChange()) return;
        if (pausedTicks > 0 || uncommittedBytes > MAX_UNCOMMITTED_BYTES) return;
        long durableIndex = state.durableIndex();
        index = Math.max(index, Math.min(state.commitIndex(), durableIndex));
        while (index < durableIndex
                && state.config().mayAnnounce().test(state.log().at(index + 1).payload())) {
            index++;
        }
    }

    /**
     * Pauses the announcements for an election timeout if a voter that serves reads has a slow disk. Its reads must
     * cover the announced entries, and would wait another round trip for the leader to commit them.
     */
    void onRead(long peer, long matchIndex) {
        if (peer != state.self() && state.membership().isVoter(peer) && matchIndex < commitIndexBeforeLastTick) {
            pausedTicks = state.config().electionTicks();
        }
    }

    void tick() {
        commitIndexBeforeLastTick = commitIndexAtLastTick;
        commitIndexAtLastTick = state.commitIndex();
        if (pausedTicks > 0) pausedTicks--;
    }
}
