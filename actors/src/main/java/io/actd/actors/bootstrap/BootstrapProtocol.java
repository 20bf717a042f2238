package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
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
 * while the third is down. Only the disk ID has to be durable. Thread-safe.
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

    /**
     * Starts the protocol for member {@code self}, whose disk has the ID {@code disk}.
     *
     * @param members IDs of all initial members, including this one
     */
    public BootstrapProtocol(long clusterId, long self, long disk, Set<Long> members) {
        this.clusterId = clusterId;
        this.self = self;
        this.disk = disk;
        this.members = new TreeSet<>(members);
        disks.put(self, disk);
        propose();
    }

    /** Returns this member's response to the other initial members. */
    public synchronized Bootstrapping response() {
        return new Bootstrapping(clusterId, self, disk, proposal);
    }

    /**
     * Returns the number of the current proposal. Store it with each request: a response counts only for the proposal
     * that was current when the request was sent.
     */
    public synchronized int round() {
        return round;
    }

    /** Handles a peer's response. Ignores it if it belongs to an earlier round or another cluster. */
    public synchronized void onResponse(int requestRound, Bootstrapping other) {
        if (isBootstrapped() || requestRound != round) return;
        if (other.clusterId() != clusterId || !members.contains(other.memberId())) return;
        disks.put(other.memberId(), other.disk());
        if (!proposal.equals(disks)) propose();
        else if (proposal.equals(other.proposal())) confirmedBy.add(other.memberId());
    }

    /** Handles the news that a peer has durably bootstrapped the cluster with these disks, by member ID. */
    public synchronized void onPeerBootstrapped(Map<Long, Long> initialMembers) {
        if (!proposal.isEmpty() && proposal.equals(initialMembers)) confirmedBy.addAll(members);
    }

    /**
     * Returns whether {@code registered}, the member of a running cluster for which this disk is registered, is an initial
     * member that crashed before it created its WAL. It must still write the initial entries: with an empty log it could not
     * become a candidate, and it may be the only one left that could. A member that has published its client URLs has had a
     * WAL, so its disk was rolled back.
     */
    public boolean isUnfinishedBootstrap(Member registered, Incarnation running) {
        var initialDisks = running.initialDisks();
        return registered.getID() == self
                && registered.getClientURLsCount() == 0
                && initialDisks.keySet().equals(members)
                && initialDisks.getOrDefault(self, 0L) == disk;
    }

    private void propose() {
        if (!disks.keySet().equals(members)) return;
        proposal = Map.copyOf(disks);
        confirmedBy.clear();
        confirmedBy.add(self);
        round++;
    }

    /** Returns true once all initial members have confirmed the same proposal. Never reverts to false. */
    public synchronized boolean isBootstrapped() {
        return confirmedBy.equals(members);
    }

    /**
     * Returns the incarnation of the new cluster.
     *
     * @param nowMillis epoch time at which the incarnation starts
     * @throws IllegalStateException unless {@link #isBootstrapped}
     */
    public synchronized Incarnation incarnation(long nowMillis) {
        if (!isBootstrapped()) throw new IllegalStateException("the cluster is not bootstrapped yet");
        return Incarnation.bootstrapped(proposal, nowMillis);
    }

    /** Returns the IDs of the initial members that have not responded yet. */
    public synchronized SortedSet<Long> missing() {
        var missing = new TreeSet<>(members);
        missing.removeAll(disks.keySet());
        return missing;
    }
}
