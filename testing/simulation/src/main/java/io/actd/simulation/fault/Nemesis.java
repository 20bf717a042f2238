package io.actd.simulation.fault;

import io.actd.protocol.Outcome;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.cluster.Machine.End;
import io.actd.simulation.cluster.NetworkFaults;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Carries out the planned faults, and ends them when their time is over or when everything heals. */
public final class Nemesis {
    /**
     * The failpoints at which a process can die, from the table in {@code docs/design/failpoints.md}. Only {@code wal-in-sync} is
     * missing: a death there is the same as one at {@code wal-after-write-before-sync}. It exists for slow syncs, which are
     * {@link Fault.Kind#SLOW_DISK} here.
     */
    public static final List<String> FAILPOINTS = List.of(
            "wal-before-create-rename",
            "wal-after-create-rename-before-dirsync",
            "wal-before-write",
            "wal-after-write-before-sync",
            "wal-after-sync",
            "wal-after-mark",
            "wal-before-cut-truncate",
            "wal-after-cut-head-before-sync",
            "wal-before-cut-rename",
            "wal-after-cut-rename-before-dirsync",
            "wal-after-cut",
            "wal-after-prepare-segment",
            "wal-before-purge",
            "wal-before-repair-truncate",
            "wal-after-repair-truncate-before-sync",
            "wal-after-write-again-before-sync",
            "backend-before-flush",
            "backend-after-revisions",
            "backend-after-flush",
            "compaction-after-batch",
            "compaction-before-finish",
            "copy-after-batch",
            "copy-before-complete",
            "copy-after-complete",
            "store-before-delete",
            "store-after-delete-before-dirsync",
            "disk-identity-before-rename",
            "disk-identity-after-rename-before-dirsync");

    private static final String TEARING = "wal-after-write-before-sync";
    private static final int TEARS = 3;

    private final List<Machine> machines;
    private final SimulatedNetwork network;
    private final RunQueue queue;
    private final StabilityTracker calm;
    private final MemberChanges changes;
    private final DiskCorruptions repairs;
    private final LostDisks lostDisks;
    private final VirtualProcess process;
    private final Map<Fault.Kind, Integer> happened = new EnumMap<>(Fault.Kind.class);
    private final Map<String, Integer> deaths = new TreeMap<>();
    private final List<Runnable> toUndo = new ArrayList<>();
    private long lossesTogether;
    private boolean over;

    /** @param calm hears of all faults */
    public Nemesis(
            List<Machine> machines,
            SimulatedNetwork network,
            RunQueue queue,
            StabilityTracker calm,
            MemberChanges changes,
            DiskCorruptions repairs,
            LostDisks lostDisks) {
        this.calm = calm;
        this.changes = changes;
        this.repairs = repairs;
        this.lostDisks = lostDisks;
        this.machines = machines;
        this.network = network;
        this.queue = queue;
        this.process = new VirtualProcess("!", queue, 1);
    }

    /** Schedules all faults. Those with time 0 begin now, before any machine starts. */
    public void plan(List<Fault> faults) {
        for (var fault : faults) {
            if (fault.atNanos() == 0) begin(fault);
            else process.after(fault.atNanos(), "fault", () -> begin(fault));
        }
    }

    /** How often each kind took effect; a fault with a duration counts at its end. */
    public Map<Fault.Kind, Integer> happened() {
        return happened;
    }

    /** How often a process died at each failpoint, without failpoints at which none did. */
    public Map<String, Integer> deaths() {
        return deaths;
    }

    /** How often a single machine lost data in a power loss, planned or at a failpoint. */
    public long losses() {
        return machines.stream().mapToLong(machine -> machine.disk().losses()).sum() - lossesTogether;
    }

    /** Ends all faults, and begins no more. */
    public void healAll() {
        over = true;
        undoAll();
    }

    private void undoAll() {
        machines.forEach(Machine::disarm);
        var all = List.copyOf(toUndo);
        toUndo.clear();
        all.forEach(Runnable::run);
    }

    /**
     * Ends all faults, begins those of {@code minority}, which last, and then begins no more. It spares machines without a
     * member, and never hits more than a minority.
     *
     * @return the machines without faults, which can all reach each other
     */
    public List<Machine> healAllBut(List<Fault> minority) {
        undoAll();
        var members = machines.stream().filter(Machine::isInService).toList();
        var hit = new LinkedHashSet<Machine>();
        var deaf = new HashSet<Machine>();
        for (var fault : minority) {
            var machine = machine(fault);
            if (machine == null || !members.contains(machine) || 2 * (hit.size() + 1) >= members.size()) continue;
            hit.add(machine);
            if (fault.kind() == Fault.Kind.CUT_PAIR) deaf.add(neighbour(machine));
            begin(fault.at(machines.indexOf(machine)));
        }
        over = true;
        return members.stream()
                .filter(one -> !hit.contains(one) && !deaf.contains(one))
                .toList();
    }

    private void begin(Fault fault) {
        var machine = machine(fault);
        if (over || machine == null) return;
        calm.disturbed();
        queue.trace().event(queue.now(), "!", fault + " at " + machine.name());
        boolean effect =
                switch (fault.kind()) {
                    case KILL -> machine.end(End.KILLED);
                    case POWER_LOSS -> machine.end(End.POWER_LOST);
                    case POWER_LOSS_OF_ALL -> endAll();
                    case DIE_AT_FAILPOINT -> dieAt(machine, fault);
                    case DIE_IN_FIRST_START -> dieInFirstStart(machine, fault);
                    case OFF -> switchOff(machine, fault);
                    case NO_CALLS -> loseCalls(machine, fault);
                    case PAUSE -> pause(machine, fault);
                    case SLOW_DISK -> slowDisk(machine, fault);
                    case DISK_ERRORS -> failDisk(machine, fault);
                    case DISK_FULL -> fillDisk(machine, fault);
                    case FLIPPED_BIT -> later(() -> flipBit(machine, fault));
                    case DISK_LOST -> later(() -> lostDisks.lose(machine, () -> count(fault)));
                    case DISKS_MISSING -> loseForAWhile(machine, fault);
                    case DISK_COPIED -> copyDisk(machine, fault);
                    case DISK_PUT_BACK -> later(() -> putBackLater(machine, fault));
                    case CLOCK_JUMP -> jump(machine, fault.argument());
                    case CLOCK_DRIFT -> drift(machine, fault.argument());
                    case ISOLATE, ISOLATE_INBOUND, ISOLATE_OUTBOUND, CUT_PAIR, SPLIT, SPLIT_ONE_WAY, RING ->
                        cut(fault, machine);
                    case LOSSY -> weather(fault, machine, new NetworkFaults(0, AffectedLinks.strength(fault), 50, 200));
                    case SLOW_NET ->
                        weather(
                                fault,
                                machine,
                                new NetworkFaults(AffectedLinks.strength(fault) * 1_000_000L, 0, 0, 50));
                    case MOVE_LEADER -> moveLeader(machine, fault);
                    case MEMBER_LEAVES -> later(() -> changes.leave(machine, () -> count(fault)));
                    case MEMBER_JOINS -> later(() -> changes.join(fault.argument() % 2 == 0, () -> count(fault)));
                    case MEMBER_REPLACED ->
                        later(() -> changes.replace(machine, fault.argument() % 2 == 0, () -> count(fault)));
                };
        if (effect) count(fault);
    }

    /** Begins a fault that counts itself later, when it has taken effect. */
    private static boolean later(Runnable begin) {
        begin.run();
        return false;
    }

    private void count(Fault fault) {
        happened.merge(fault.kind(), 1, Integer::sum);
    }

    private @Nullable Machine machine(Fault fault) {
        return fault.machine() == Fault.LEADER ? leader() : machines.get(fault.machine());
    }

    private Machine neighbour(Machine machine) {
        return machines.get((machines.indexOf(machine) + 1) % machines.size());
    }

    private @Nullable Machine leader() {
        for (var machine : machines) {
            var api = machine.api();
            if (api != null && api.status().isLeader()) return machine;
        }
        return null;
    }

    private void undoAfter(Fault fault, Runnable undo) {
        Runnable once = () -> {
            undo.run();
            calm.rights();
        };
        calm.wrongs();
        toUndo.add(once);
        process.after(fault.forNanos(), "undo", () -> {
            if (toUndo.remove(once)) once.run();
        });
    }

    /** Ends the fault in time. It counts only if {@code evidence} has grown by then, which shows that it took effect. */
    private boolean undoAfter(Fault fault, LongSupplier evidence, Runnable undo) {
        long before = evidence.getAsLong();
        undoAfter(fault, () -> {
            if (evidence.getAsLong() > before) count(fault);
            undo.run();
        });
        return false;
    }

    /** Ends all machines by a power loss; counts if at least one has lost data. */
    private boolean endAll() {
        long losers =
                machines.stream().filter(machine -> machine.end(End.POWER_LOST)).count();
        lossesTogether += losers;
        return losers > 0;
    }

    private boolean loseForAWhile(Machine first, Fault fault) {
        var back = lostDisks.loseMajority(first);
        if (back.isEmpty()) return false;
        undoAfter(fault, back.get());
        return true;
    }

    private boolean copyDisk(Machine machine, Fault fault) {
        var copy = machine.startCopy();
        if (copy == null) return false;
        undoAfter(fault, copy::die);
        return true;
    }

    private void putBackLater(Machine machine, Fault fault) {
        var putBack = machine.imageOfDisk();
        process.after(fault.forNanos(), "image", () -> lostDisks.putBack(machine, putBack, () -> count(fault)));
    }

    /**
     * Counts when the process has died there. Failpoints of repairs need a torn log, which only a power loss during a write
     * leaves.
     */
    private boolean dieAt(Machine machine, Fault fault) {
        int number = fault.argument();
        var how = number % 2 == 0 ? End.POWER_LOST : End.KILLED;
        var failpoint = FAILPOINTS.get(number / 2 % FAILPOINTS.size());
        if (failpoint.contains("-repair-")) tear(machine, fault, TEARS);
        dieAt(machine, failpoint, how, fault);
        return false;
    }

    /** Counts when the process has died at that operation. */
    private boolean dieInFirstStart(Machine machine, Fault fault) {
        var how = fault.argument() % 2 == 0 ? End.POWER_LOST : End.KILLED;
        machine.dieInFirstStart(fault.argument(), how, () -> count(fault));
        return false;
    }

    /** Causes several power losses during writes, because not each leaves a torn log. */
    private void tear(Machine machine, Fault fault, int times) {
        machine.dieAt(TEARING, End.POWER_LOST, () -> {
            deaths.merge(TEARING, 1, Integer::sum);
            count(fault);
            if (times > 1) tear(machine, fault, times - 1);
        });
    }

    private void dieAt(Machine machine, String failpoint, End how, Fault fault) {
        machine.dieAt(failpoint, how, () -> {
            deaths.merge(failpoint, 1, Integer::sum);
            count(fault);
        });
    }

    private boolean pause(Machine machine, Fault fault) {
        var paused = machine.process();
        if (paused == null || paused.isPaused()) return false;
        paused.pause();
        return undoAfter(fault, paused::heldUp, paused::resume);
    }

    private boolean switchOff(Machine machine, Fault fault) {
        machine.keepsOff(true);
        boolean ran = machine.end(End.KILLED);
        undoAfter(fault, () -> {
            machine.keepsOff(false);
            if (!machine.isRunning() && machine.isToRun()) machine.start();
        });
        return ran;
    }

    private boolean loseCalls(Machine machine, Fault fault) {
        machine.losesCalls(true);
        return undoAfter(fault, machine::lostCalls, () -> machine.losesCalls(false));
    }

    private boolean slowDisk(Machine machine, Fault fault) {
        var undo = machine.disk().slowBy(fault.argument() * 1_000_000L);
        return undoAfter(fault, machine.disk()::slowSyncs, undo);
    }

    /** Counts when the member has stopped itself because of it. */
    private boolean failDisk(Machine machine, Fault fault) {
        var undo = machine.disk().fail(fault.argument());
        return undoAfter(fault, machine::endsByDiskErrors, undo);
    }

    /** Counts if a write did not find the space it needed. */
    private boolean fillDisk(Machine machine, Fault fault) {
        var undo = machine.disk().fill(fault.argument());
        return undoAfter(fault, machine.disk()::refusedForSpace, undo);
    }

    /** Counts when the member has refused to start. */
    private void flipBit(Machine machine, Fault fault) {
        int drawn = fault.argument();
        var how = drawn % 2 == 0 ? End.POWER_LOST : End.KILLED;
        repairs.flip(machine, how, drawn / 2 % 2 == 0, drawn / 4 % 2 == 0, () -> count(fault));
    }

    private static boolean jump(Machine machine, int seconds) {
        machine.jumpEpoch(seconds * 1000L);
        return machine.isRunning() && seconds != 0;
    }

    private static boolean drift(Machine machine, int of1000) {
        machine.clockRate(1 + of1000 / 1000.0);
        return machine.end(End.KILLED);
    }

    private boolean cut(Fault fault, Machine machine) {
        var all = machines.stream().map(Machine::memberId).toList();
        var serving = machines.stream()
                .filter(Machine::isInService)
                .map(Machine::memberId)
                .toList();
        var links = Partitions.of(fault, machine.memberId(), all, serving);
        links.forEach(network::cut);
        LongSupplier lost = () -> links.stream().mapToLong(network::cutOff).sum();
        return undoAfter(fault, lost, () -> links.forEach(network::mend));
    }

    private boolean weather(Fault fault, Machine hit, NetworkFaults weather) {
        var front = network.comesUp(weather, AffectedLinks.of(fault).links(hit, machines));
        return undoAfter(fault, front::hits, () -> network.passes(front));
    }

    /** Counts when that machine leads. */
    private boolean moveLeader(Machine to, Fault fault) {
        var leader = leader();
        var api = leader == null ? null : leader.api();
        var serving = leader == null ? null : leader.process();
        if (api == null || serving == null || leader == to) return false;
        serving.soon(
                "api",
                () -> api.transferLeadership(to.memberId(), outcome -> {
                    if (outcome instanceof Outcome.Success) count(fault);
                }));
        return false;
    }
}
