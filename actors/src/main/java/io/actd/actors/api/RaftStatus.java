package io.actd.actors.api;

import io.actd.raft.Effect.RoleName;

/**
 * One member's view of the Raft group at one point in time.
 *
 * @param role role of this member
 * @param leader id of the leader, 0 if none is known
 * @param term current term
 * @param commitIndex highest index known to be committed
 * @param persistedIndex highest index that is both committed and durable in this member's WAL (ADR 24)
 * @param announcedIndex highest index that a follower may have committed before this leader (ADR 27); 0 in other roles
 */
public record RaftStatus(
        RoleName role, long leader, long term, long commitIndex, long persistedIndex, long announcedIndex) {
    /** The status until the WAL is recovered. No entry is applied until then, so nothing needs to wait for the WAL. */
    public static final RaftStatus STARTING = new RaftStatus(RoleName.FOLLOWER, 0, 0, 0, Long.MAX_VALUE, 0);

    /** Returns whether this member believes that it is the leader; a later term may already exist. */
    public boolean isLeader() {
        return role == RoleName.LEADER;
    }

    /** Returns whether this member knows a leader, which may be itself. */
    public boolean hasLeader() {
        return leader != 0;
    }
}
