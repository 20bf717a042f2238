package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.persistence.identity.Incarnation;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Lets members without a log found one cluster, and only one (ADR 8). Each member asks all others for their disks, proposes
 * the set of these disks, and founds the cluster when all others hold the same set.
 *
 * <p>Two members can not found clusters with different sets. Each would need the other to confirm its set, but a member
 * confirms only the set that it proposes at that moment, and a founder never changes its proposal.
 *
 * <p>All members are needed: otherwise two members whose disks were lost could found a second cluster while the third is away.
 * Only the identity of the disk has to be durable. Thread-safe.
 */
public final class BootstrapProtocol {
    private final long clusterId;
    private final long self;
    private final long disk;
    private final SortedSet<Long> members;
    private final Map<Long, Long> disks = new TreeMap<>();
    private final Set<Long> confirmedBy = new TreeSet<>();
    private Map<Long, Long> proposal = Map.of();
    private int round;

    /** @param members ids of all founders, this one included */
    public BootstrapProtocol(long clusterId, long self, long disk, Set<Long> members) {
        this.clusterId = clusterId;
        this.self = self;
        this.disk = disk;
        this.members = new TreeSet<>(members);
        disks.put(self, disk);
        propose();
    }

    /** The answer to the other founders. */
    public synchronized Bootstrapping response() {
        return new Bootstrapping(clusterId, self, disk, proposal);
    }

    /**
     * The number of the present proposal. Keep it with each question: an answer counts only for the proposal that was valid
     * when the question was asked.
     */
    public synchronized int round() {
        return round;
    }

    /** Another member answered a question of this round. */
    public synchronized void onResponse(int requestRound, Bootstrapping other) {
        if (isBootstrapped() || requestRound != round) return;
        if (other.clusterId() != clusterId || !members.contains(other.memberId())) return;
        disks.put(other.memberId(), other.disk());
        if (!proposal.equals(disks)) propose();
        else if (proposal.equals(other.proposal())) confirmedBy.add(other.memberId());
    }

    /** Another member has founded the cluster, durably, with these disks. */
    public synchronized void onPeerBootstrapped(Map<Long, Long> initialMembers) {
        if (!proposal.isEmpty() && proposal.equals(initialMembers)) confirmedBy.addAll(members);
    }

    private void propose() {
        if (!disks.keySet().equals(members)) return;
        proposal = Map.copyOf(disks);
        confirmedBy.clear();
        confirmedBy.add(self);
        round++;
    }

    /** True once all founders hold the same proposal, and from then on. */
    public synchronized boolean isBootstrapped() {
        return confirmedBy.equals(members);
    }

    /** The history of the new cluster. */
    public synchronized Incarnation incarnation(long nowMillis) {
        if (!isBootstrapped()) throw new IllegalStateException("not founded yet");
        return Incarnation.bootstrapped(proposal, nowMillis);
    }

    /** The founders that have not answered yet. */
    public synchronized SortedSet<Long> missing() {
        var missing = new TreeSet<>(members);
        missing.removeAll(disks.keySet());
        return missing;
    }
}
