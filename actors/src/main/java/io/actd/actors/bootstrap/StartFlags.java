package io.actd.actors.bootstrap;

import com.google.common.collect.Iterables;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ProcessFlags;
import java.time.Duration;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What the command line tells the {@link StartProtocol}.
 *
 * @param token the value of {@code --initial-cluster-token}
 * @param peerUrls the URLs that this process advertises to its peers
 * @param replaceLostDisks whether this process may replace a member whose disk was lost
 * @param forceNewCluster whether the operator has chosen this member's data over that of any other cluster
 */
public record StartFlags(
        String name,
        String token,
        List<String> peerUrls,
        Duration electionTimeout,
        boolean replaceLostDisks,
        boolean forceNewCluster,
        Mode mode) {
    /** Who decides which processes are members. */
    public sealed interface Mode {}

    /**
     * The operator adds and removes members, as in etcd.
     *
     * @param initialMembers the members in {@code --initial-cluster} with the IDs that a bootstrap gives them, sorted by ID
     * @param existing whether {@code --initial-cluster-state} is {@code existing}, which allows a cluster with any ID to be joined
     * @param sameAddresses tells whether two different lists of URLs resolve to the same addresses
     */
    public record Manual(
            List<Member> initialMembers,
            boolean existing,
            int maxLearners,
            BiPredicate<List<String>, List<String>> sameAddresses)
            implements Mode {
        /** Returns the initial member of this name, or null. */
        @Nullable
        Member find(String name) {
            return Iterables.find(initialMembers, member -> member.getName().equals(name), null);
        }
    }

    /** The leader accepts any process that has these flags, except for its name and URLs. */
    public record Managed(ProcessFlags process) implements Mode {}

    /** Returns the flags of managed membership, or null if the membership is manual. */
    @Nullable
    ProcessFlags managed() {
        return mode instanceof Managed(var process) ? process : null;
    }
}
