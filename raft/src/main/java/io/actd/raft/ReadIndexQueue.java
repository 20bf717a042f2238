package io.actd.raft;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Linearizable reads without log entries (thesis §6.4). The leader records the read index, and returns it once a round
 * of heartbeats has confirmed that it was still the leader after the reads arrived.
 *
 * <p>One round is in flight at a time, and all reads that arrive meanwhile share the next. Their number is bounded by
 * the callers' admission limits. In a group of three, a follower's read needs no round, because the request itself is
 * the confirmation.
 */
final class ReadIndexQueue {
    /** A read requested by member {@code from}, which knows it as {@code id}. */
    record Read(long from, long id) {}

    private List<Read> waiting = new ArrayList<>();
    private List<Read> inFlight = List.of();
    private final Set<Long> confirmed = new HashSet<>();
    private long round;
    private long readIndex;

    void add(Read read) {
        waiting.add(read);
    }

    boolean mayStart() {
        return inFlight.isEmpty() && !waiting.isEmpty();
    }

    /** Starts a round for all waiting reads. Returns its number, which is unique in the term of this leader. */
    long start(long index) {
        inFlight = waiting;
        waiting = new ArrayList<>();
        confirmed.clear();
        readIndex = index;
        return ++round;
    }

    /**
     * Returns the number of the round in flight, 0 if none. Periodic heartbeats repeat it in case the first ones were
     * lost.
     */
    long currentRound() {
        return inFlight.isEmpty() ? 0 : round;
    }

    long readIndex() {
        return readIndex;
    }

    /** Records that member {@code from} still followed this leader after that round started. */
    void confirm(long from, long confirmedRound) {
        if (confirmedRound != 0 && confirmedRound == currentRound()) confirmed.add(from);
    }

    /** Returns whether a majority, including the leader, has confirmed the round in flight. */
    boolean isConfirmed(Membership membership, long self) {
        return !inFlight.isEmpty() && membership.hasQuorum(voter -> voter == self || confirmed.contains(voter));
    }

    /**
     * Returns whether a read needs no round because the requester and the leader form a majority. When it sent the
     * request in this term, the requester had not voted in a later term, and neither has the leader now. A later leader
     * needs the vote of one of them, so none can have committed anything before the read was requested.
     */
    static boolean isConfirmedByRequest(Membership membership, long self, long from) {
        int votes = membership.isVoter(self) ? 1 : 0;
        if (from != self && membership.isVoter(from)) votes++;
        return votes >= membership.quorum();
    }

    /** Completes the round and returns its reads. */
    List<Read> finish() {
        List<Read> done = inFlight;
        inFlight = List.of();
        return done;
    }

    /** Removes and returns all reads. */
    List<Read> abortAll() {
        List<Read> all = new ArrayList<>(inFlight);
        all.addAll(waiting);
        inFlight = List.of();
        waiting = new ArrayList<>();
        return all;
    }
}
