package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.ClusterDescription.DiskStatus;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Decides whether this member has bootstrapped a cluster that already exists (ADR 8). That happens when all members of
 * {@code --initial-cluster} have lost their disks: they do not know the members that were added later, and cannot ask
 * them.
 *
 * @param incarnation this member's cluster incarnation
 * @param disk ID of this member's disk
 * @param voters the voters in this member's applied membership
 * @param peerUrls this member's peer URLs
 * @param age age of the incarnation, by this member's clock
 */
@ExtensionApi
public record DuplicateBootstrapDetector(
        long clusterId, Incarnation incarnation, long disk, Set<Long> voters, Set<String> peerUrls, Duration age) {
    /**
     * Peers that ran during the bootstrap make contact within seconds; the rest of this time allows for a partition.
     */
    public static final Duration RECENT = Duration.ofMinutes(10);

    /** What a response from a member of another incarnation proves. */
    public enum Evidence {
        /** Nothing: this member continues. */
        NONE,
        /** The cluster existed, but the peer may be a leftover of it. Only a member without client writes stops. */
        STALE_PEER,
        /** The cluster exists. This member stops. */
        LIVE_CLUSTER
    }

    /**
     * Evaluates the response of a process that is not a member of this member's cluster, with manual membership.
     *
     * @param expected see {@link StartContext#isExpectedBy}
     */
    Evidence evidence(ClusterInfoResponse response, boolean expected) {
        // Only an incarnation that was bootstrapped, and has not gained a voter since, can be a duplicate.
        if (voters.isEmpty() || !incarnation.initialDisks().keySet().containsAll(voters) || !response.getReady()) {
            return Evidence.NONE;
        }
        var other = ClusterDescription.of(response);
        if (isSameBootstrap(response)) return Evidence.NONE;
        if (other.id() != clusterId) return expected ? ifRecovered(response) : Evidence.NONE;
        return other.members().stream()
                        .filter(member -> !isRecoveredCopy(member, other, response))
                        .anyMatch(member -> isPredecessor(member, other))
                ? liveness(response)
                : ifRecovered(response);
    }

    /**
     * Returns whether the other cluster stems from the same bootstrap as this member's, which must have initial disks.
     * The incarnations can still differ, because the members of a standby that is seeded again enter a new one at
     * different times. Equal initial disks prove nothing, because disks can be copied before a bootstrap. They decide
     * only while a cluster does not record the origin of its incarnation.
     */
    public boolean isSameBootstrap(ClusterInfoResponse response) {
        var other = ClusterDescription.of(response);
        var its = other.incarnation();
        if (its.id() == incarnation.id() || its.firstId() == incarnation.firstId()) return true;
        return !ServerVersion.parseOrLowest(other.version()).has(Feature.INCARNATION_ORIGIN)
                && its.initialDisks().equals(incarnation.initialDisks());
    }

    /**
     * Returns {@link Evidence#STALE_PEER} if the other cluster stems from a recovery, and otherwise no evidence. The
     * survivor of a recovery may have been started after the empty members, but it has the older data.
     */
    public static Evidence ifRecovered(ClusterInfoResponse response) {
        return ClusterDescription.decode(response.getIncarnation()).isRecovered() ? Evidence.STALE_PEER : Evidence.NONE;
    }

    /** Returns whether a bootstrap of these members gives the ID of this member's cluster. */
    public boolean isClusterOf(List<Member> initialMembers) {
        return ClusterDescription.idOf(initialMembers) == clusterId;
    }

    /** Weighs the response of a member of the cluster that this one duplicates. */
    public Evidence liveness(ClusterInfoResponse response) {
        boolean ranDuringBootstrap = age.compareTo(RECENT) < 0 && response.getUptimeSeconds() > age.toSeconds();
        return response.getHasLeader() || ranDuringBootstrap ? Evidence.LIVE_CLUSTER : Evidence.STALE_PEER;
    }

    /**
     * Returns whether this is the responder itself, and it stems from a recovery after this member's bootstrap. A copy
     * of this member's disk that was started with {@code --force-new-cluster} on other ports still records its URLs.
     */
    private boolean isRecoveredCopy(Member member, ClusterDescription other, ClusterInfoResponse response) {
        return member.getID() == response.getMemberId()
                && other.incarnation().isRecovered()
                && other.incarnation().sinceMillis() > incarnation.sinceMillis();
    }

    /**
     * Returns whether a member of the other cluster had this member's peer URLs before it. A newer incarnation that
     * merely added this member's URLs, and in which it never ran, has no claim to them.
     */
    private boolean isPredecessor(Member member, ClusterDescription other) {
        return peerUrls.equals(Set.copyOf(member.getPeerURLsList()))
                && (other.diskStatus(member, disk) == DiskStatus.MISMATCH
                        || other.incarnation().sinceMillis() < incarnation.sinceMillis());
    }
}
