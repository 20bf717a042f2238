package io.actd.raft;

import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Settings of the Raft core for one member. A tick is one heartbeat interval.
 *
 * @param self this member's id, not 0
 * @param electionTicks base election timeout in ticks, at least 2; the actual timeout is drawn from [electionTicks, 1.7
 *     × electionTicks), except that with pre-votes the followers of a leader campaign in turn
 * @param preVote whether to run a pre-vote before each election (thesis §9.6)
 * @param checkQuorum whether a leader steps down after an election timeout without contact to a majority (thesis §6.2)
 * @param maxInflightMessages limit on unacknowledged appends per peer since its last heartbeat response
 * @param maxInflightBytes limit on unacknowledged entry bytes per voter, and for all learners together
 * @param maxMessageBytes limit on entry bytes per append; a single entry may exceed it
 * @param maxUncommittedBytes limit on entry bytes that a leader accepts beyond the commit index
 * @param maxLogBytes limit on entry bytes in memory. Above it a leader accepts no proposals and a follower no entries:
 *     entries must stay in the log until they are durable in the store, which may be slow
 * @param removedMember returns the id of the member that a conf change removes from the group, 0 if none
 * @param mayAnnounce returns whether a follower may commit a normal entry with this payload before the leader does
 */
public record RaftConfig(
        long self,
        int electionTicks,
        boolean preVote,
        boolean checkQuorum,
        int maxInflightMessages,
        long maxInflightBytes,
        int maxMessageBytes,
        long maxUncommittedBytes,
        long maxLogBytes,
        ToLongFunction<Payload> removedMember,
        Predicate<Payload> mayAnnounce) {
    public RaftConfig {
        if (self == 0) throw new IllegalArgumentException("member id must not be 0");
        if (electionTicks < 2) throw new IllegalArgumentException("electionTicks must be >= 2");
    }
}
