package io.actd.actors.bootstrap;

import io.actd.persistence.identity.Incarnation;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/** Messages between {@link ClusterDirectoryClient} and {@link ClusterDirectory}, encoded by {@link JoinCodec}. */
public sealed interface JoinMessage {
    /**
     * @param subjectId id of the member that asks, 0 if it does not know it yet
     * @param replacement disk without a log that is to take that member's place; 0: none
     */
    record DescribeRequest(long subjectId, long replacement, ActorRef<DescribeResponse> replyTo)
            implements JoinMessage {}

    /** The answer to a {@link DescribeRequest}. */
    sealed interface DescribeResponse extends JoinMessage {}

    /** The member asked has nothing to tell yet; ask again. */
    enum NotReady implements DescribeResponse {
        INSTANCE
    }

    /** The member asked has a log of this history, but can not describe its cluster yet; ask again. */
    record Starting(long clusterId, Incarnation incarnation) implements DescribeResponse {}

    /**
     * The member asked has no log either, and waits for the others to found a cluster.
     *
     * @param proposal the disks with which it would found the cluster, by member id; empty until it knows all of them
     */
    record Bootstrapping(long clusterId, long memberId, long disk, Map<Long, Long> proposal)
            implements DescribeResponse {
        public Bootstrapping {
            proposal = Map.copyOf(proposal);
        }
    }

    /**
     * @param removed whether the member asked about was removed from this cluster, for ever (spec M-8)
     * @param replacementRemoved whether the disk that is to take its place belonged to a removed member, so that it can not
     * @param hasLeader whether the member asked knows a leader; false if its version does not tell
     * @param uptimeSeconds how long the member asked has been running; 0 if its version does not tell
     */
    record Described(
            ClusterDescription cluster,
            boolean removed,
            boolean replacementRemoved,
            boolean hasLeader,
            long uptimeSeconds)
            implements DescribeResponse {
        /** True if the member asked about was removed, and another one has its peer URLs. */
        public boolean isReplaced(Collection<String> peerUrls) {
            var urls = Set.copyOf(peerUrls);
            return removed
                    && cluster.members().stream().anyMatch(other -> urls.equals(Set.copyOf(other.getPeerURLsList())));
        }
    }
}
