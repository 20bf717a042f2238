package io.actd.actors.bootstrap;

import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.state.MemberIds;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A cluster as one of its members describes it.
 *
 * @param version the cluster's version, as {@code ServerVersion} writes it; empty while undecided
 * @param members ascending by id, learners included
 * @param disks the known disks by member id; 0 for a member that waits for its first disk
 */
public record ClusterDescription(
        long id, String version, List<Member> members, Incarnation incarnation, Map<Long, Long> disks) {
    /** How a disk without a log relates to a member of this cluster. */
    public enum DiskStatus {
        /** The member began with this disk, or is to begin with it. */
        REGISTERED,
        /** The member has never had a disk, as far as is known. */
        FIRST,
        /** The member has never had a disk, and the cluster must be told of this one before the member begins. */
        AWAITING_REGISTRATION,
        /** The member had another disk, and with that disk made promises that this one does not know. */
        MISMATCH
    }

    public ClusterDescription {
        members = List.copyOf(members);
        disks = Map.copyOf(disks);
    }

    /** A description by a member that tells nothing about disks. */
    public ClusterDescription(long id, String version, List<Member> members) {
        this(id, version, members, Incarnation.UNKNOWN, Map.of());
    }

    /** The id of its history, which is the cluster id if the describing member does not tell it. */
    public long incarnationId() {
        return incarnation.id() == 0 ? id : incarnation.id();
    }

    /** Relates a disk to a member. A member with client URLs has served clients, so a new disk is not its first one. */
    public DiskStatus diskStatus(Member member, long disk) {
        var known = disks.get(member.getID());
        if (known != null && known == 0) return DiskStatus.AWAITING_REGISTRATION;
        if (known != null) return known == disk ? DiskStatus.REGISTERED : DiskStatus.MISMATCH;
        return member.getClientURLsCount() > 0 ? DiskStatus.MISMATCH : DiskStatus.FIRST;
    }

    /** The text that etcd shows when it refuses a member that does not fit. */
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
