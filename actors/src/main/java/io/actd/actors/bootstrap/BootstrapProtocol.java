package io.actd.actors.bootstrap;

import io.actd.protocol.join.BootstrappingMember;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Ensures that members without a WAL bootstrap exactly one cluster (ADR 8). Each member asks its peers for their disk
 * IDs, proposes that set of disks, and bootstraps once every peer proposes the same set.
 *
 * <p>Two members cannot bootstrap with different sets. Each would need the other to confirm its set, but a member
 * confirms only its current proposal, and a member that has bootstrapped never changes its proposal.
 *
 * <p>All initial members must take part: otherwise two members that lost their disks could bootstrap a second cluster
 * while the third is down. Only the disk ID has to be durable.
 */
final class BootstrapProtocol {
    private final long clusterId;
    private final long self;
    private final long disk;
    private final SortedSet<Long> members;
    private final Map<Long, Long> disks = new TreeMap<>();
    private final Set<Long> confirmedBy = new TreeSet<>();
    private Map<Long, Long> proposal = Map.of();
    private int round;

    /**
     * Starts the protocol for member {@code self}, whose disk has the ID {@code disk}.
     *
     * @param members IDs of all initial members, including this one
     */
    BootstrapProtocol(long clusterId, long self, long disk, Set<Long> members) {
        this.clusterId = clusterId;
        this.self = self;
        this.disk = disk;
        this.members = new TreeSet<>(members);
        disks.put(self, disk);
        propose();
    }

    /** Returns this member's response to the other initial members. */
    BootstrappingMember response() {
        return BootstrappingMember.newBuilder()
                .setClusterId(clusterId)
                .setMemberId(self)
                .setDisk(disk)
                .putAllProposal(proposal)
                .build();
    }

    /**
     * Returns the number of the current proposal. Store it with each request: a response counts only for the proposal
     * that was current when the request was sent.
     */
    int round() {
        return round;
    }

    /** Handles a peer's response. Ignores it if it belongs to an earlier round or another cluster. */
    void onResponse(int requestRound, BootstrappingMember other) {
        if (isBootstrapped() || requestRound != round) return;
        if (other.getClusterId() != clusterId || !members.contains(other.getMemberId())) return;
        disks.put(other.getMemberId(), other.getDisk());
        if (!proposal.equals(disks)) propose();
        else if (proposal.equals(other.getProposalMap())) confirmedBy.add(other.getMemberId());
    }

    private void propose() {
        if (!disks.keySet().equals(members)) return;
        proposal = Map.copyOf(disks);
        confirmedBy.clear();
        confirmedBy.add(self);
        round++;
    }

    /** Returns true once all initial members have confirmed the same proposal. Never reverts to false. */
    boolean isBootstrapped() {
        return confirmedBy.equals(members);
    }
}
