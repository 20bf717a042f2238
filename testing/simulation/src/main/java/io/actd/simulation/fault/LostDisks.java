package io.actd.simulation.fault;

import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Faults in which disks are lost, and the operator only starts the processes again. Either a majority still has its disks, so
 * that the cluster can repair itself, or it has not, and the cluster must wait until the disks are back.
 */
public final class LostDisks {
    private static final long POLL_NANOS = 100_000_000L;

    private final List<Host> hosts;
    private final MemberChanges changes;
    private final DiskCorruptions corruptions;
    private final StabilityTracker stability;
    private final VirtualProcess process;

    public LostDisks(
            List<Host> hosts,
            MemberChanges changes,
            DiskCorruptions corruptions,
            RunQueue queue,
            StabilityTracker stability) {
        this.hosts = hosts;
        this.changes = changes;
        this.corruptions = corruptions;
        this.stability = stability;
        this.process = new VirtualProcess("lost", queue, 1);
    }

    /** True if every member that lost its disk votes again. */
    public boolean isIdle() {
        return hosts.stream().noneMatch(Host::hasLostState);
    }

    /** Loses a machine's disk for good, if a majority keeps its disks. */
    void lose(Host host, Runnable onRecovered) {
        var members = members();
        long withoutState = members.stream().filter(Host::hasLostState).count();
        // Founders know only each other: without any founder's disk they would found a new cluster.
        boolean lastInitialMember = members.stream().noneMatch(other -> other.isInitialMember() && other != host);
        boolean tolerable = 2 * (withoutState + 1) < members.size() && !lastInitialMember;
        if (!tolerable || !isOperatorIdle() || !host.isInService() || host.hasLostState()) return;
        stability.onFaultStarted();
        host.loseDisk(ExitCause.KILLED);
        awaitVote(host, onRecovered);
    }

    /** Resets a follower's disk to an earlier state. Its leader knows how much the follower had acknowledged. */
    void rollBack(Host host, Runnable rollBack, Runnable onRecovered) {
        var api = host.api();
        if (!isIdle() || !isOperatorIdle() || api == null || api.status().isLeader()) return;
        stability.onFaultStarted();
        rollBack.run();
        awaitVote(host, onRecovered);
    }

    private void awaitVote(Host host, Runnable then) {
        process.after(POLL_NANOS, "votes?", () -> {
            if (host.hasLostState()) {
                awaitVote(host, then);
                return;
            }
            stability.onFaultEnded();
            then.run();
        });
    }

    /**
     * Replaces the disks of a majority by empty ones, beginning with this machine. Running the result brings all disks back. Does
     * nothing if no founder would keep its disk, because founders without disks ask only each other, and would found a new
     * cluster.
     */
    Optional<Runnable> loseMajority(Host first) {
        var members = members();
        if (members.size() < 3 || !isIdle() || !isOperatorIdle() || !first.isInService()) return Optional.empty();
        int from = members.indexOf(first);
        var targets = IntStream.rangeClosed(from, from + members.size() / 2)
                .mapToObj(i -> members.get(i % members.size()))
                .toList();
        // Before the cluster has served, the empty disks could found it. They would be lost when the old disks are
        // back.
        if (members.stream()
                .noneMatch(host -> host.isInitialMember() && host.isActiveVoter() && !targets.contains(host)))
            return Optional.empty();
        var restores =
                targets.stream().map(host -> host.loseDisk(ExitCause.KILLED)).toList();
        return Optional.of(() -> restores.forEach(Runnable::run));
    }

    private List<Host> members() {
        return hosts.stream().filter(Host::isInService).toList();
    }

    /** True if no change of members and no repair is running. */
    private boolean isOperatorIdle() {
        return changes.isIdle() && corruptions.isIdle();
    }
}
