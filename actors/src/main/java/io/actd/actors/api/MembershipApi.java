package io.actd.actors.api;

/** Changes the cluster's members and its leader, and tells which peers are connected. Thread-safe. */
public interface MembershipApi {
    /**
     * Changes the cluster's members; answered with a MemberListResponse once the change is applied here. It may be
     * refused here, by the leader, or when it is applied (spec cluster.md). After T it is refused too, although it may still
     * be applied later.
     */
    void changeMembers(MemberChange change, ResponseCallback callback);

    /** Hands leadership to that voter; answered with a MoveLeaderResponse once it leads (spec MT-12). */
    void transferLeadership(long to, ResponseCallback callback);

    /** The peers that are connected to this member. */
    PeerConnections connections();
}
