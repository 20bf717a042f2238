package io.actd.pekko;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;

/**
 * The policy for the split brain resolver's lease. It matters when a failure follows an earlier one within
 * {@code release-after}, while a node still holds the lease (Pekko 1.2.1 to 1.7.0).
 *
 * <ul>
 *   <li>That node decides the next split with its lease, but releases it at the time set by the earlier split. The
 *       other side could then acquire it, and both sides would survive. The lease is therefore retained after each
 *       decision.
 *   <li>Another node of the same side may be the leader by now. If it were denied the lease, it would down its side, as
 *       the other side does. It may therefore borrow the lease for one decision.
 * </ul>
 *
 * @param retention how long the lease is retained after a decision
 */
record SplitBrainLeasePolicy(ActorSystem system, Duration retention) {
    private static final String SETTINGS = "pekko.cluster.split-brain-resolver.lease-majority";

    /** Null for any other lease. */
    static @Nullable SplitBrainLeasePolicy of(String lease, ActorSystem system) {
        var config = system.settings().config();
        if (!config.hasPath(SETTINGS + ".release-after")) return null;
        var named = config.getString(SETTINGS + ".lease-name").trim();
        boolean ofResolver = lease.equals(named.isEmpty() ? system.name() + "-pekko-sbr" : named);
        return ofResolver ? new SplitBrainLeasePolicy(system, config.getDuration(SETTINGS + ".release-after")) : null;
    }

    /** The nodes that this node reaches, directly or through others, by their names as owners of the lease. */
    Set<String> side() {
        var state = Cluster.get(system).state();
        var side = new HashSet<String>();
        for (var member : state.getMembers()) {
            if (!state.getUnreachable().contains(member) || state.getSeenBy().contains(member.address())) {
                side.add(member.address().hostPort());
            }
        }
        return side;
    }
}
