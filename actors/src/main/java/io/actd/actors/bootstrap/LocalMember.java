package io.actd.actors.bootstrap;

import io.actd.actors.member.MemberApi;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the {@link StartProtocol} knows about the member of its own process at one moment.
 *
 * @param cluster the applied membership
 * @param leader 0 if the member knows none
 * @param connected the peers that it hears from
 * @param caughtUp whether it has applied everything that was committed before it started
 * @param awaitsVote whether it is a replica that the leader is going to promote, because the cluster has too few voters
 * @param hasWrites whether it has applied a write of a client, or has had data that it discarded to copy it again
 */
public record LocalMember(
        ClusterDescription cluster,
        Set<Long> voters,
        long leader,
        Set<Long> connected,
        boolean caughtUp,
        boolean awaitsVote,
        boolean hasWrites) {
    /** Returns whether the responder belongs to the same cluster incarnation. */
    public boolean isPeer(ClusterInfoResponse response) {
        return response.hasIncarnation()
                && response.getIncarnation().getId() == cluster.incarnation().id();
    }

    static LocalMember of(MemberApi member) {
        boolean caughtUp = member.serviceStatus().caughtUp();
        var state = member.state();
        var cluster = ClusterInfoService.cluster(member);
        var voters = state.membership().voters();
        return new LocalMember(
                cluster,
                voters,
                member.status().leader(),
                cluster.members().stream()
                        .map(Member::getID)
                        .filter(member.connections()::isConnected)
                        .collect(Collectors.toSet()),
                caughtUp,
                member.isReplica() && state.members().rules().promotes(member.memberId()),
                cluster.incarnation().isReset()
                        || state.store().revision() > 1
                        || !state.auth().userNames().isEmpty()
                        || !state.auth().roleNames().isEmpty()
                        || state.leases().count() > 0);
    }
}
