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
 * Injects disk losses after which the operator only restarts the processes. If a majority still has its disks, the
 * cluster repairs itself; otherwise it must wait until the disks are back.
 */
public final class LostDisks {
    private static final long POLL_NANOS = 100_000_000L;

    private final List<Host> hosts;
    private final MemberChanges changes;
    private final DiskCorruptions corruptions;
    private final StabilityTracker stability;
    private final VirtualProcess process;

    /** Creates the injector; it injects nothing while {@code changes} or {@code corruptions} is busy. */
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

    /** Returns whether every member that lost its disk votes again. */
    public boolean isIdle() {
        return hosts.stream().noneMatch(Host::hasLostState);
    }

    /** Permanently loses a host's disk, provided that a majority keeps its disks. */
    void lose(Host host, Runnable onRecovered) {
        var members = members();
        long withoutState = members.stream().filter(Host::hasLostState).count();
        // Initial members know only each other: if none had its disk, they would bootstrap a new cluster.
        boolean lastInitialMember = members.stream().noneMatch(other -> other.isInitialMember() && other != host);
        boolean tolerable = 2 * (withoutState + 1) < members.size() && !lastInitialMember;
        if (!tolerable || !isOperatorIdle() || !host.isInService() || host.hasLostState()) return;
        stability.onFaultStarted();
        host.loseDisk(ExitCause.KILLED);
        awaitVote(host, onRecovered);
    }

    /** Rolls a follower's disk back to an earlier state. Its leader knows how much the follower had acknowledged. */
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
     * Replaces the disks of a majority by empty ones, starting with this host, and returns the action that restores
     * them. Does nothing if no initial member would keep its disk, because initial members without disks query only
     * each other, and would bootstrap a new cluster.
     */
    Optional<Runnable> loseMajority(Host first) {
        var members = members();
        if (members.size() < 3 || !isIdle() || !isOperatorIdle() || !first.isInService()) return Optional.empty();
        int from = members.indexOf(first);
        var targets = IntStream.rangeClosed(from, from + members.size() / 2)
                .mapToObj(i -> members.get(i % members.size()))
                .toList();
        // Before the cluster has served, the empty disks could bootstrap it, and their data would be lost when the old
        // disks are back.
        if (members.stream()
                .noneMatch(host -> host.isInitialMember() && host.isActiveVoter() && !targets.contains(host))) {
            return Optional.empty();
        }
        var restores =
                targets.stream().map(host -> host.loseDisk(ExitCause.KILLED)).toList();
        return Optional.of(() -> restores.forEach(Runnable::run));
    }

    private List<Host> members() {
        return hosts.stream().filter(Host::isInService).toList();
    }

    /** Returns whether no membership change and no repair is in progress. */
    private boolean isOperatorIdle() {
        return changes.isIdle() && corruptions.isIdle();
    }
}
