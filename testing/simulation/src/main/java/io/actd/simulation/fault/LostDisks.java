package io.actd.simulation.fault;

import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.cluster.Machine.End;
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
    private static final long LOOK_AGAIN_NANOS = 100_000_000L;

    private final List<Machine> machines;
    private final MemberChanges changes;
    private final DiskCorruptions repairs;
    private final StabilityTracker calm;
    private final VirtualProcess process;

    public LostDisks(
            List<Machine> machines,
            MemberChanges changes,
            DiskCorruptions repairs,
            RunQueue queue,
            StabilityTracker calm) {
        this.machines = machines;
        this.changes = changes;
        this.repairs = repairs;
        this.calm = calm;
        this.process = new VirtualProcess("lost", queue, 1);
    }

    /** True if every member that lost its disk votes again. */
    public boolean isIdle() {
        return machines.stream().noneMatch(Machine::hasForgotten);
    }

    /** Loses a machine's disk for good, if a majority keeps its disks. */
    void lose(Machine machine, Runnable votesAgain) {
        var members = members();
        long forgetful = members.stream().filter(Machine::hasForgotten).count();
        // Founders know only each other: without any founder's disk they would found a new cluster.
        boolean lastFounder = members.stream().noneMatch(other -> other.isFounder() && other != machine);
        boolean bearable = 2 * (forgetful + 1) < members.size() && !lastFounder;
        if (!bearable || !isOrderly() || !machine.isInService() || machine.hasForgotten()) return;
        calm.wrongs();
        machine.loseDisk(End.KILLED);
        awaitVote(machine, votesAgain);
    }

    /** Resets a follower's disk to an earlier state. Its leader knows how much the follower had acknowledged. */
    void putBack(Machine machine, Runnable putBack, Runnable votesAgain) {
        var api = machine.api();
        if (!isIdle() || !isOrderly() || api == null || api.status().isLeader()) return;
        calm.wrongs();
        putBack.run();
        awaitVote(machine, votesAgain);
    }

    private void awaitVote(Machine machine, Runnable then) {
        process.after(LOOK_AGAIN_NANOS, "votes?", () -> {
            if (machine.hasForgotten()) {
                awaitVote(machine, then);
                return;
            }
            calm.rights();
            then.run();
        });
    }

    /**
     * Replaces the disks of a majority by empty ones, beginning with this machine. Running the result brings all disks back. Does
     * nothing if no founder would keep its disk, because founders without disks ask only each other, and would found a new
     * cluster.
     */
    Optional<Runnable> loseMajority(Machine first) {
        var members = members();
        if (members.size() < 3 || !isIdle() || !isOrderly() || !first.isInService()) return Optional.empty();
        int from = members.indexOf(first);
        var hit = IntStream.rangeClosed(from, from + members.size() / 2)
                .mapToObj(i -> members.get(i % members.size()))
                .toList();
        // Before the cluster has served, the empty disks could found it. They would be lost when the old disks are
        // back.
        if (members.stream().noneMatch(machine -> machine.isFounder() && machine.votes() && !hit.contains(machine)))
            return Optional.empty();
        var back = hit.stream().map(machine -> machine.loseDisk(End.KILLED)).toList();
        return Optional.of(() -> back.forEach(Runnable::run));
    }

    private List<Machine> members() {
        return machines.stream().filter(Machine::isInService).toList();
    }

    /** True if no change of members and no repair is running. */
    private boolean isOrderly() {
        return changes.isIdle() && repairs.isIdle();
    }
}
