package io.actd.actors.bootstrap;

import io.actd.persistence.identity.Incarnation;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;

/** Messages between {@link ClusterInfoClient} and {@link ClusterInfoService}, encoded by {@link JoinCodec}. */
public sealed interface JoinMessage {
    /**
     * Requests a description of the cluster.
     *
     * @param subjectId ID of the requesting member; 0 if it does not know its ID yet
     * @param replacement ID of a disk without a WAL that is to replace that member's disk; 0 for none
     */
    record DescribeRequest(long subjectId, long replacement, ActorRef<DescribeResponse> replyTo)
            implements JoinMessage {}

    /** The response to a {@link DescribeRequest}. */
    sealed interface DescribeResponse extends JoinMessage {}

    /** The responder has not loaded its state yet; retry. */
    enum NotReady implements DescribeResponse {
        INSTANCE
    }

    /** The responder has a WAL of this incarnation, but cannot describe its cluster yet; retry. */
    record Starting(long clusterId, Incarnation incarnation) implements DescribeResponse {}

    /**
     * The responder has no WAL either, and waits for the other initial members to bootstrap the cluster.
     *
     * @param proposal the disk IDs with which it would bootstrap, by member ID; empty until it knows all of them
     */
    record Bootstrapping(long clusterId, long memberId, long disk, Map<Long, Long> proposal)
            implements DescribeResponse {
        public Bootstrapping {
            proposal = Map.copyOf(proposal);
        }
    }

    /**
     * The responder describes its running cluster.
     *
     * @param removed whether the member in the request was permanently removed from this cluster (spec M-8)
     * @param replacementRemoved whether the replacement disk belonged to a removed member, and so cannot be used
     * @param hasLeader whether the responder knows a leader; false if its version does not report that
     * @param uptimeSeconds how long the responder has been running; 0 if its version does not report that
     */
    record Described(
            ClusterDescription cluster,
            boolean removed,
            boolean replacementRemoved,
            boolean hasLeader,
            long uptimeSeconds)
            implements DescribeResponse {
        /** Returns true if the member in the request was removed and another member has its peer URLs. */
        public boolean isReplaced(Collection<String> peerUrls) {
            var urls = Set.copyOf(peerUrls);
            return removed
                    && cluster.members().stream().anyMatch(other -> urls.equals(Set.copyOf(other.getPeerURLsList())));
        }
    }
}
