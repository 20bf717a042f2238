package io.actd.raft;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Linearizable reads without log entries (thesis §6.4). The leader remembers its commit index. It answers with that
 * once a round of heartbeats has shown that it was still the leader after the reads were asked.
 *
 * <p>One round is under way at a time. All reads asked meanwhile share the next one. Their number is bounded by what
 * the owners admit. In a group of three a read of a follower needs no round: the request itself is the confirmation.
 */
final class ReadIndexQueue {
    /** A read of member {@code from}, known there as {@code id}. */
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
    long start(long commitIndex) {
        inFlight = waiting;
        waiting = new ArrayList<>();
        confirmed.clear();
        readIndex = commitIndex;
        return ++round;
    }

    /** Number of the round under way, 0 if none. Heartbeats repeat it, in case the first ones were lost. */
    long currentRound() {
        return inFlight.isEmpty() ? 0 : round;
    }

    long readIndex() {
        return readIndex;
    }

    /** Member {@code from} still follows this leader, as of the start of that round. */
    void confirm(long from, long confirmedRound) {
        if (confirmedRound != 0 && confirmedRound == currentRound()) {
            confirmed.add(from);
        }
    }

    /** True if a majority, the leader included, has confirmed the round under way. */
    boolean isConfirmed(Membership membership, long self) {
        if (inFlight.isEmpty()) {
            return false;
        }
        long votes = membership.voters().stream()
                .filter(voter -> voter == self || confirmed.contains(voter))
                .count();
        return votes >= membership.quorum();
    }

    /**
     * True if a read needs no round, because the member that asks and the leader are a majority. When that member
     * asked, in this term, it had voted in no later term, and neither has the leader now. A later leader needs the vote
     * of one of the two. So no later leader can have committed anything before the read was asked.
     */
    static boolean isConfirmedByRequest(Membership membership, long self, long from) {
        int votes = membership.isVoter(self) ? 1 : 0;
        if (from != self && membership.isVoter(from)) {
            votes++;
        }
        return votes >= membership.quorum();
    }

    /** Ends the round; returns its reads. */
    List<Read> finish() {
        List<Read> done = inFlight;
        inFlight = List.of();
        return done;
    }

    /** Gives up all reads and returns them. */
    List<Read> abortAll() {
        List<Read> all = new ArrayList<>(inFlight);
        all.addAll(waiting);
        inFlight = List.of();
        waiting = new ArrayList<>();
        return all;
    }
}
