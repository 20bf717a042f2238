package io.actd.actors.api;

import io.actd.raft.Effect.RoleName;

/**
 * The state of the Raft group as one member knows it at one moment.
 *
 * @param role role of this member
 * @param leader id of the leader, 0 if none is known
 * @param term current term
 * @param commitIndex highest index known to be committed
 */
public record RaftStatus(RoleName role, long leader, long term, long commitIndex) {
    public static final RaftStatus STARTING = new RaftStatus(RoleName.FOLLOWER, 0, 0, 0);

    public boolean isLeader() {
        return role == RoleName.LEADER;
    }

    public boolean hasLeader() {
        return leader != 0;
    }
}
