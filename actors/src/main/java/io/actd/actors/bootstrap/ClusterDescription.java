package io.actd.actors.bootstrap;

import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.state.cluster.MemberIds;
import io.actd.protocol.api.Member;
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

    /** Creates a description from a member that reports neither disks nor an incarnation. */
    public ClusterDescription(long id, String version, List<Member> members) {
        this(id, version, members, Incarnation.UNKNOWN, Map.of());
    }

    /** Returns the incarnation ID, or the cluster ID if the describing member reports none. */
    public long incarnationId() {
        return incarnation.id() == 0 ? id : incarnation.id();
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
