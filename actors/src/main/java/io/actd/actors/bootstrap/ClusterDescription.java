package io.actd.actors.bootstrap;

import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterIncarnation;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A cluster as one of its members describes it.
 *
 * @param version the cluster version in {@code ServerVersion} format; empty while undecided
 * @param members sorted by ID, including learners
 * @param disks the known disk IDs by member ID; 0 for a member that has not registered its first disk
 */
public record ClusterDescription(
        long id, String version, List<Member> members, Incarnation incarnation, Map<Long, Long> disks) {
    /** How a disk without a WAL relates to a member of this cluster. */
    public enum DiskStatus {
        /** This disk is the one registered for the member. */
        REGISTERED,
        /** As far as is known, the member has never had a disk. */
        FIRST,
        /** The member has never had a disk, and must register this one before it starts. */
        AWAITING_REGISTRATION,
        /** The member had another disk, which holds votes and acknowledgements that this one lacks. */
        MISMATCH
    }

    public ClusterDescription {
        members = List.copyOf(members);
        disks = Map.copyOf(disks);
    }

    /** Returns the description in a response that is ready. */
    public static ClusterDescription of(ClusterInfoResponse response) {
        return new ClusterDescription(
                response.getClusterId(),
                response.getClusterVersion(),
                response.getMembersList(),
                decode(response.getIncarnation()),
                response.getDisksMap());
    }

    /** Returns a response that is ready, and has this description. */
    public ClusterInfoResponse.Builder toResponse() {
        return ClusterInfoResponse.newBuilder()
                .setReady(true)
                .setClusterId(id)
                .setClusterVersion(version)
                .addAllMembers(members)
                .setIncarnation(encode(incarnation))
                .putAllDisks(disks);
    }

    /** Returns the ID of the cluster that these members bootstrap. */
    public static long idOf(Collection<Member> initialMembers) {
        return MemberIds.cluster(initialMembers.stream().map(Member::getID).toList());
    }

    /** Converts an incarnation from its form in requests and responses. */
    public static Incarnation decode(ClusterIncarnation message) {
        return new Incarnation(message.getId(), message.getSince(), message.getInitialDisksMap(), message.getOrigin());
    }

    static ClusterIncarnation encode(Incarnation incarnation) {
        return ClusterIncarnation.newBuilder()
                .setId(incarnation.id())
                .setSince(incarnation.sinceMillis())
                .putAllInitialDisks(incarnation.initialDisks())
                .setOrigin(incarnation.origin())
                .build();
    }

    /** Returns the peer URLs of a member; empty if the cluster does not have it. */
    public List<String> peerUrlsOf(long memberId) {
        return members.stream()
                .filter(member -> member.getID() == memberId)
                .flatMap(member -> member.getPeerURLsList().stream())
                .toList();
    }

    /** Returns the effect that starts this member with an empty log, which the leader fills. */
    StartProtocol.StartMember joinAs(Member self) {
        return new StartProtocol.StartMember(self.getID(), id, MemberConfig.Start.JOIN, members, incarnation);
    }

    /** Classifies a disk for a member. A member with client URLs has served clients, so a new disk is not its first. */
    public DiskStatus diskStatus(Member member, long disk) {
        var known = disks.get(member.getID());
        if (known != null && known == 0) return DiskStatus.AWAITING_REGISTRATION;
        if (known != null) return known == disk ? DiskStatus.REGISTERED : DiskStatus.MISMATCH;
        return member.getClientURLsCount() > 0 ? DiskStatus.MISMATCH : DiskStatus.FIRST;
    }

    /** Returns the text that etcd prints when it rejects a member that does not match the cluster. */
    @Override
    public String toString() {
        return "{ClusterID:" + MemberIds.hex(id) + " Members:["
                + members.stream().map(ClusterDescription::text).collect(Collectors.joining(" "))
                + "] RemovedMemberIDs:[]}";
    }

    private static String text(Member member) {
        return "&{ID:" + MemberIds.hex(member.getID()) + " RaftAttributes:{PeerURLs:" + list(member.getPeerURLsList())
                + " IsLearner:" + member.getIsLearner() + "} Attributes:{Name:" + member.getName() + " ClientURLs:"
                + list(member.getClientURLsList()) + "}}";
    }

    private static String list(List<String> texts) {
        return "[" + String.join(" ", texts) + "]";
    }
}
