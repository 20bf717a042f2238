package io.actd.actors.bootstrap;

import com.google.common.collect.Iterables;
import io.actd.actors.bootstrap.MembershipMode.JoinRules;
import io.actd.actors.bootstrap.MembershipMode.RunningRules;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The operator adds and removes members, as in etcd.
 *
 * @param initialMembers the members in {@code --initial-cluster} with the IDs that a bootstrap gives them, sorted by ID
 * @param existing whether {@code --initial-cluster-state} is {@code existing}, which allows a cluster with any ID to be
 *     joined
 * @param sameAddresses tells whether two different lists of URLs resolve to the same addresses
 */
public record ManualMode(
        List<Member> initialMembers,
        boolean existing,
        int maxLearners,
        BiPredicate<List<String>, List<String>> sameAddresses)
        implements MembershipMode {
    @Override
    public JoinRules joinRules(StartContext context, Joiner joiner) {
        return new ManualJoinRules(context, this, joiner);
    }

    @Override
    public RunningRules runningRules(StartContext context, long memberId) {
        return new ManualRunningRules(context, this, memberId);
    }

    /** Returns the initial member of this name, or null. */
    @Nullable
    Member find(String name) {
        return Iterables.find(initialMembers, member -> member.getName().equals(name), null);
    }
}
