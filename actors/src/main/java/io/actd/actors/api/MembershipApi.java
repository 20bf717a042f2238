package io.actd.actors.api;

import io.actd.protocol.extension.MemberStatus;
import java.util.concurrent.CompletionStage;

/** Changes the cluster's membership and its leader, and reports which peers are connected. Thread-safe. */
public interface MembershipApi {
    /**
     * Changes the membership and responds with a {@code MemberListResponse} once the change is applied locally. It may
     * be rejected by this member, by the leader, or when it is applied (spec cluster.md). It also fails after the
     * request timeout, although it may still be applied later.
     */
    void changeMembers(MemberChange change, ResponseCallback callback);

    /**
     * Transfers leadership to voter {@code to} and responds with a {@code MoveLeaderResponse} once it is the leader
     * (spec MT-12).
     */
    void transferLeadership(long to, ResponseCallback callback);

    /** The peers that are connected to this member. */
    PeerConnections connections();

    /**
     * Asks a member, which may be this one, for its version and applied index. The stage never fails. If the member is not
     * connected or does not respond within half a second, the result has only {@code reachable}. It never has {@code member}.
     */
    CompletionStage<MemberStatus> statusOf(long memberId);
}
