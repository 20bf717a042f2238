package io.actd.actors.cluster;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.PeerConnections;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Member;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rejects membership changes that would leave the cluster without a quorum, before they are proposed (spec M-7, OP-56).
 * It guards against mistakes but guarantees nothing, because it counts only the peers that are currently connected to
 * this member.
 */
public record ReconfigurationChecks(long self, PeerConnections connections) {
    /** A peer counts as healthy once it has been connected for this long (spec OP-55). */
    private static final long HEALTHY_NANOS = Duration.ofSeconds(5).toNanos();

    /** Returns the error, or null if the change may be proposed. */
    public @Nullable EtcdError check(MemberChange change, List<Member> members) {
        var voters = members.stream().filter(member -> !member.getIsLearner()).toList();
        return switch (change) {
            case MemberChange.Add add -> add(voters, add.member().getIsLearner());
            case MemberChange.Remove remove -> remove(remove.memberId(), members, voters);
            case MemberChange.Promote promote -> promote(voters);
            case MemberChange.Update update -> null;
            case MemberChange.Bind bind -> null;
            case MemberChange.Automatic automatic ->
                connections.isConnected(automatic.change().replaces()) ? EtcdError.UNHEALTHY : null;
            // The lost member cannot vote anyway. If too few peers remain, they cannot commit the change.
            case MemberChange.Replace replace ->
                connections.isConnected(replace.memberId()) ? EtcdError.UNHEALTHY : null;
        };
    }

    /** Returns why a member must not be added, or null. The new member is counted as down (spec M-7 a, b). */
    private @Nullable EtcdError add(List<Member> voters, boolean learner) {
        int quorum = quorum(voters.size() + 1);
        boolean alone = voters.size() == 1;
        if (!learner && started(voters) < quorum && !(alone && started(voters) == 1)) {
            return EtcdError.NOT_ENOUGH_STARTED;
        }
        return alone || healthy(voters) >= quorum ? null : EtcdError.UNHEALTHY;
    }

    /**
     * Returns why the member must not be removed, or null. A disconnected voter may be removed even if others are
     * unhealthy (spec M-7 c to e).
     */
    private @Nullable EtcdError remove(long memberId, List<Member> members, List<Member> voters) {
        boolean learner = members.stream().anyMatch(member -> member.getID() == memberId && member.getIsLearner());
        if (learner) return null;
        var rest = voters.stream().filter(member -> member.getID() != memberId).toList();
        if (rest.isEmpty() || started(rest) < quorum(rest.size())) return EtcdError.NOT_ENOUGH_STARTED;
        if (memberId != self && !connections.isConnected(memberId)) return null;
        return healthy(voters) - 1 >= quorum(voters.size() - 1) ? null : EtcdError.UNHEALTHY;
    }

    /** Returns why a learner must not be promoted, or null (spec M-7 f). */
    private static @Nullable EtcdError promote(List<Member> voters) {
        return 1 + started(voters) >= quorum(voters.size() + 1) ? null : EtcdError.NOT_ENOUGH_STARTED;
    }

    private static int quorum(int voters) {
        return voters / 2 + 1;
    }

    /** Counts the members that have published their attributes (spec M-2). */
    private static long started(List<Member> members) {
        return members.stream().filter(member -> !member.getName().isEmpty()).count();
    }

    /** Counts the healthy voters, including this member if it is one. */
    private long healthy(List<Member> voters) {
        return voters.stream()
                .filter(voter -> voter.getID() == self || connections.connectedNanos(voter.getID()) >= HEALTHY_NANOS)
                .count();
    }
}
