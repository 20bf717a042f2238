package io.actd.extensions.managed;

import io.actd.protocol.extension.MembershipSettings;
import java.time.Duration;
import java.util.List;

/**
 * The input of the {@link MembershipPolicy}.
 *
 * @param successors the IDs of the other voters that are connected, the best next leader first
 * @param movingFrom the member whose vote is being moved, if only the first of the two changes is applied; otherwise 0
 * @param transferFailed whether a leadership transfer has failed within the grace period
 */
record ClusterView(
        MembershipSettings settings,
        long leader,
        List<MemberView> members,
        List<Long> successors,
        long movingFrom,
        boolean transferFailed,
        Duration electionTimeout) {
    List<MemberView> voters() {
        return members.stream()
                .filter(member -> member.is(MemberView.Flag.VOTER))
                .toList();
    }

    List<MemberView> replicas() {
        return members.stream()
                .filter(member -> !member.is(MemberView.Flag.VOTER))
                .toList();
    }
}
