package io.actd.multijvm.cluster;

import io.actd.protocol.api.StatusResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A leader and its term, as members report them. */
public record LeaderTerm(ClusterMember leader, long term) {
    /**
     * The leader and term that at least this many members report; empty if there is none or the leader does not
     * respond.
     */
    static Optional<LeaderTerm> reportedBy(List<ClusterMember> members, int count) {
        Map<String, Integer> votes = new HashMap<>();
        List<StatusResponse> statuses = members.stream()
                .flatMap(member -> member.status().stream())
                .filter(status -> status.getLeader() != 0)
                .toList();
        for (StatusResponse status : statuses) {
            String opinion = status.getLeader() + " in term " + status.getRaftTerm();
            if (votes.merge(opinion, 1, Integer::sum) >= count) {
                return of(status, members, statuses);
            }
        }
        return Optional.empty();
    }

    private static Optional<LeaderTerm> of(
            StatusResponse agreed, List<ClusterMember> members, List<StatusResponse> statuses) {
        boolean leaderIsThere =
                statuses.stream().anyMatch(own -> own.getHeader().getMemberId() == agreed.getLeader());
        return members.stream()
                .filter(member -> leaderIsThere && member.hasId(agreed.getLeader()))
                .map(leader -> new LeaderTerm(leader, agreed.getRaftTerm()))
                .findFirst();
    }
}
