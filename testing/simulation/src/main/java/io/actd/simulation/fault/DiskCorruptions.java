package io.actd.simulation.fault;

import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.cluster.Machine.End;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Flips bits on disks, one at a time, and acts as the operator when the member refuses to start. The operator replaces the member
 * if the cluster has enough others, or restores the files.
 */
public final class DiskCorruptions {
    private static final long LONGEST_NANOS = 2_000_000_000L;

    private enum Stage {
        /** The damage is not noticed yet. */
        DAMAGED,
        /** The operator is repairing it. */
        MENDING,
        /** The files are restored. */
        MENDED
    }

    /** One flipped bit, and the way to repair it. */
    private static final class Case {
        final Machine machine;
        final boolean replace;
        final boolean asLearner;
        final Runnable refused;
        Stage stage = Stage.DAMAGED;

        Case(Machine machine, boolean replace, boolean asLearner, Runnable refused) {
            this.machine = machine;
            this.replace = replace;
            this.asLearner = asLearner;
            this.refused = refused;
        }
    }

    private final List<Machine> machines;
    private final MemberChanges changes;
    private final StabilityTracker calm;
    private final SplittableRandom random;
    private final VirtualProcess process;
    private final Consumer<Machine> beyondHelp;
    private @Nullable Case last;

    /** @param beyondHelp gets a machine whose member refuses to start with restored files */
    public DiskCorruptions(
            List<Machine> machines,
            MemberChanges changes,
            RunQueue queue,
            SplittableRandom random,
            StabilityTracker calm,
            Consumer<Machine> beyondHelp) {
        this.machines = machines;
        this.changes = changes;
        this.calm = calm;
        this.random = random;
        this.process = new VirtualProcess("fix", queue, 1);
        this.beyondHelp = beyondHelp;
    }

    /** True if no disk is damaged. */
    public boolean isIdle() {
        return machines.stream().noneMatch(machine -> machine.disk().isDamaged());
    }

    /** True while the operator repairs the files of this machine; it must not be started then. */
    public boolean isMending(Machine machine) {
        var its = last;
        return its != null
                && its.machine == machine
                && its.stage == Stage.MENDING
                && machine.disk().isDamaged();
    }

    /**
     * Ends the member and flips a bit of its files.
     *
     * @param replace whether to replace the member if the cluster has enough others
     * @param asLearner whether the new member joins as a learner first
     * @param refused runs when the member has refused to start
     */
    void flip(Machine machine, End how, boolean replace, boolean asLearner, Runnable refused) {
        boolean busy = !isIdle() || !changes.isIdle() || machines.stream().anyMatch(Machine::hasForgotten);
        if (busy || !machine.isInService()) return;
        machine.end(how);
        if (machine.disk().flipBit()) last = new Case(machine, replace, asLearner, refused);
    }

    /** A member has refused to start with damaged files. */
    public void refused(Machine machine) {
        var its = last;
        if (its == null || its.machine != machine || its.stage == Stage.MENDING)
            throw new IllegalStateException(machine.name() + " is not damaged, or is being mended");
        if (its.stage == Stage.MENDED) {
            beyondHelp.accept(machine);
            return;
        }
        its.refused.run();
        its.stage = Stage.MENDING;
        calm.wrongs();
        boolean dispensable = machines.stream().filter(Machine::isInService).count() >= 3
                && machines.stream().noneMatch(DiskCorruptions::knowsTooFewVoters);
        if (dispensable && its.replace) changes.replaceDamaged(machine, its.asLearner, calm::rights);
        else process.after(random.nextLong(LONGEST_NANOS), "mend", () -> mend(its));
    }

    /** A member whose identity was damaged in its first start comes back as a learner, and can not stand in for another yet. */
    private static boolean knowsTooFewVoters(Machine machine) {
        return machine.describe(machine.memberId()) instanceof Described seen
                && seen.cluster().members().stream()
                                .filter(member -> !member.getIsLearner())
                                .count()
                        < 3;
    }

    private void mend(Case its) {
        its.machine.disk().flipBack();
        its.stage = Stage.MENDED;
        calm.rights();
        its.machine.start();
    }
}
