package io.actd.simulation.fault;

import io.actd.protocol.Outcome;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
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

    private static final String TORN_WRITE_FAILPOINT = "wal-after-write-before-sync";
    private static final int TORN_WRITE_ATTEMPTS = 3;

    private final List<Host> hosts;
    private final SimulatedNetwork network;
    private final RunQueue queue;
    private final StabilityTracker stability;
    private final MemberChanges changes;
    private final DiskCorruptions corruptions;
    private final LostDisks lostDisks;
    private final VirtualProcess process;
    private final Map<Fault.Kind, Integer> effectiveFaults = new EnumMap<>(Fault.Kind.class);
    private final Map<String, Integer> crashes = new TreeMap<>();
    private final List<Runnable> toUndo = new ArrayList<>();
    private long clusterWideLosses;
    private boolean finished;

    /** @param stability hears of all faults */
    public Nemesis(
            List<Host> hosts,
            SimulatedNetwork network,
            RunQueue queue,
            StabilityTracker stability,
            MemberChanges changes,
            DiskCorruptions corruptions,
            LostDisks lostDisks) {
        this.stability = stability;
        this.changes = changes;
        this.corruptions = corruptions;
        this.lostDisks = lostDisks;
        this.hosts = hosts;
        this.network = network;
        this.queue = queue;
        this.process = new VirtualProcess("!", queue, 1);
    }

    /** Schedules all faults. Those with time 0 begin now, before any machine starts. */
    public void schedule(List<Fault> faults) {
        for (var fault : faults) {
            if (fault.atNanos() == 0) begin(fault);
            else process.after(fault.atNanos(), "fault", () -> begin(fault));
        }
    }

    /** How often each kind took effect; a fault with a duration counts at its end. */
    public Map<Fault.Kind, Integer> effectiveFaults() {
        return effectiveFaults;
    }

    /** How often a process died at each failpoint, without failpoints at which none did. */
    public Map<String, Integer> crashes() {
        return crashes;
    }

    /** How often a single machine lost data in a power loss, planned or at a failpoint. */
    public long singleHostPowerLosses() {
        return hosts.stream()
                        .mapToLong(target -> target.disk().lossyPowerFailures())
                        .sum()
                - clusterWideLosses;
    }

    /** Ends all faults, and begins no more. */
    public void healAll() {
        finished = true;
        undoAll();
    }

    private void undoAll() {
        hosts.forEach(Host::disarm);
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
    public List<Host> healAllBut(List<Fault> minority) {
        undoAll();
        var members = hosts.stream().filter(Host::isInService).toList();
        var affected = new LinkedHashSet<Host>();
        var disconnected = new HashSet<Host>();
        for (var fault : minority) {
            var target = target(fault);
            if (target == null || !members.contains(target) || 2 * (affected.size() + 1) >= members.size()) continue;
            affected.add(target);
            if (fault.kind() == Fault.Kind.DISCONNECT_PAIR) disconnected.add(neighbour(target));
            begin(fault.onHost(hosts.indexOf(target)));
        }
        finished = true;
        return members.stream()
                .filter(one -> !affected.contains(one) && !disconnected.contains(one))
                .toList();
    }

    private void begin(Fault fault) {
        var target = target(fault);
        if (finished || target == null) return;
        stability.recordDisturbance();
        queue.trace().event(queue.now(), "!", fault + " at " + target.name());
        boolean effect =
                switch (fault.kind()) {
                    case KILL -> target.stop(ExitCause.KILLED);
                    case POWER_LOSS -> target.stop(ExitCause.POWER_LOST);
                    case POWER_LOSS_OF_ALL -> powerOffAll();
                    case CRASH_AT_FAILPOINT -> crashAt(target, fault);
                    case CRASH_IN_FIRST_START -> crashInFirstStart(target, fault);
                    case OFF -> switchOff(target, fault);
                    case DROP_CLIENT_CALLS -> dropCalls(target, fault);
                    case PAUSE -> pause(target, fault);
                    case SLOW_DISK -> slowDisk(target, fault);
                    case DISK_ERRORS -> failDisk(target, fault);
                    case DISK_FULL -> fillDisk(target, fault);
                    case FLIPPED_BIT -> countsLater(() -> flipBit(target, fault));
                    case DISK_LOST -> countsLater(() -> lostDisks.lose(target, () -> count(fault)));
                    case DISKS_MISSING -> loseDisksTemporarily(target, fault);
                    case DISK_CLONED -> cloneDisk(target, fault);
                    case DISK_ROLLBACK -> countsLater(() -> rollBackLater(target, fault));
                    case CLOCK_JUMP -> jumpClock(target, fault.argument());
                    case CLOCK_DRIFT -> driftClock(target, fault.argument());
                    case ISOLATE, ISOLATE_INBOUND, ISOLATE_OUTBOUND, DISCONNECT_PAIR, SPLIT, SPLIT_ONE_WAY, RING ->
                        partition(fault, target);
                    case LOSSY ->
                        degradeNetwork(fault, target, new NetworkFaults(0, AffectedLinks.strength(fault), 50, 200));
                    case SLOW_NET ->
                        degradeNetwork(
                                fault, target, new NetworkFaults(AffectedLinks.strength(fault) * 1_000_000L, 0, 0, 50));
                    case MOVE_LEADER -> moveLeader(target, fault);
                    case MEMBER_LEAVES -> countsLater(() -> changes.leave(target, () -> count(fault)));
                    case MEMBER_JOINS -> countsLater(() -> changes.join(fault.argument() % 2 == 0, () -> count(fault)));
                    case MEMBER_REPLACED ->
                        countsLater(() -> changes.replace(target, fault.argument() % 2 == 0, () -> count(fault)));
                };
        if (effect) count(fault);
    }

    /** Begins a fault that counts itself later, when it has taken effect. */
    private static boolean countsLater(Runnable begin) {
        begin.run();
        return false;
    }

    private void count(Fault fault) {
        effectiveFaults.merge(fault.kind(), 1, Integer::sum);
    }

    private @Nullable Host target(Fault fault) {
        return fault.host() == Fault.LEADER ? leader() : hosts.get(fault.host());
    }

    private Host neighbour(Host target) {
        return hosts.get((hosts.indexOf(target) + 1) % hosts.size());
    }

    private @Nullable Host leader() {
        for (var target : hosts) {
            var api = target.api();
            if (api != null && api.status().isLeader()) return target;
        }
        return null;
    }

    private void undoAfter(Fault fault, Runnable undo) {
        Runnable once = () -> {
            undo.run();
            stability.onFaultEnded();
        };
        stability.onFaultStarted();
        toUndo.add(once);
        process.after(fault.durationNanos(), "undo", () -> {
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
    private boolean powerOffAll() {
        long withLostData = hosts.stream()
                .filter(target -> target.stop(ExitCause.POWER_LOST))
                .count();
        clusterWideLosses += withLostData;
        return withLostData > 0;
    }

    private boolean loseDisksTemporarily(Host first, Fault fault) {
        var restore = lostDisks.loseMajority(first);
        if (restore.isEmpty()) return false;
        undoAfter(fault, restore.get());
        return true;
    }

    private boolean cloneDisk(Host target, Fault fault) {
        var copy = target.startClone();
        if (copy == null) return false;
        undoAfter(fault, copy::kill);
        return true;
    }

    private void rollBackLater(Host target, Fault fault) {
        var rollBack = target.backUpDisk();
        process.after(fault.durationNanos(), "image", () -> lostDisks.rollBack(target, rollBack, () -> count(fault)));
    }

    /**
     * Counts when the process has died there. Failpoints of repairs need a torn log, which only a power loss during a write
     * leaves.
     */
    private boolean crashAt(Host target, Fault fault) {
        int number = fault.argument();
        var cause = number % 2 == 0 ? ExitCause.POWER_LOST : ExitCause.KILLED;
        var failpoint = FAILPOINTS.get(number / 2 % FAILPOINTS.size());
        if (failpoint.contains("-repair-")) tearWrites(target, fault, TORN_WRITE_ATTEMPTS);
        crashAt(target, failpoint, cause, fault);
        return false;
    }

    /** Counts when the process has died at that operation. */
    private boolean crashInFirstStart(Host target, Fault fault) {
        var cause = fault.argument() % 2 == 0 ? ExitCause.POWER_LOST : ExitCause.KILLED;
        target.crashInFirstStart(fault.argument(), cause, () -> count(fault));
        return false;
    }

    /** Causes several power losses during writes, because not each leaves a torn log. */
    private void tearWrites(Host target, Fault fault, int times) {
        target.crashAt(TORN_WRITE_FAILPOINT, ExitCause.POWER_LOST, () -> {
            crashes.merge(TORN_WRITE_FAILPOINT, 1, Integer::sum);
            count(fault);
            if (times > 1) tearWrites(target, fault, times - 1);
        });
    }

    private void crashAt(Host target, String failpoint, ExitCause cause, Fault fault) {
        target.crashAt(failpoint, cause, () -> {
            crashes.merge(failpoint, 1, Integer::sum);
            count(fault);
        });
    }

    private boolean pause(Host target, Fault fault) {
        var paused = target.process();
        if (paused == null || paused.isPaused()) return false;
        paused.pause();
        return undoAfter(fault, paused::parkedTasks, paused::resume);
    }

    private boolean switchOff(Host target, Fault fault) {
        target.setPoweredOff(true);
        boolean wasRunning = target.stop(ExitCause.KILLED);
        undoAfter(fault, () -> {
            target.setPoweredOff(false);
            if (!target.isRunning() && target.shouldRun()) target.start();
        });
        return wasRunning;
    }

    private boolean dropCalls(Host target, Fault fault) {
        target.dropClientCalls(true);
        return undoAfter(fault, target::droppedCalls, () -> target.dropClientCalls(false));
    }

    private boolean slowDisk(Host target, Fault fault) {
        var undo = target.disk().slowBy(fault.argument() * 1_000_000L);
        return undoAfter(fault, target.disk()::slowSyncs, undo);
    }

    /** Counts when the member has stopped itself because of it. */
    private boolean failDisk(Host target, Fault fault) {
        var undo = target.disk().fail(fault.argument());
        return undoAfter(fault, target::diskErrorExits, undo);
    }

    /** Counts if a write did not find the space it needed. */
    private boolean fillDisk(Host target, Fault fault) {
        var undo = target.disk().fill(fault.argument());
        return undoAfter(fault, target.disk()::noSpaceErrors, undo);
    }

    /** Counts when the member has refused to start. */
    private void flipBit(Host target, Fault fault) {
        int drawn = fault.argument();
        var cause = drawn % 2 == 0 ? ExitCause.POWER_LOST : ExitCause.KILLED;
        corruptions.flip(target, cause, drawn / 2 % 2 == 0, drawn / 4 % 2 == 0, () -> count(fault));
    }

    private static boolean jumpClock(Host target, int seconds) {
        target.jumpWallClock(seconds * 1000L);
        return target.isRunning() && seconds != 0;
    }

    private static boolean driftClock(Host target, int perMille) {
        target.setClockRate(1 + perMille / 1000.0);
        return target.stop(ExitCause.KILLED);
    }

    private boolean partition(Fault fault, Host target) {
        var all = hosts.stream().map(Host::memberId).toList();
        var serving =
                hosts.stream().filter(Host::isInService).map(Host::memberId).toList();
        var links = Partitions.of(fault, target.memberId(), all, serving);
        links.forEach(network::disconnect);
        LongSupplier lost =
                () -> links.stream().mapToLong(network::droppedByPartition).sum();
        return undoAfter(fault, lost, () -> links.forEach(network::reconnect));
    }

    private boolean degradeNetwork(Fault fault, Host affected, NetworkFaults degradeNetwork) {
        var window = network.addFaults(degradeNetwork, AffectedLinks.of(fault).links(affected, hosts));
        return undoAfter(fault, window::hits, () -> network.removeFaults(window));
    }

    /** Counts when that machine leads. */
    private boolean moveLeader(Host to, Fault fault) {
        var leader = leader();
        var api = leader == null ? null : leader.api();
        var serving = leader == null ? null : leader.process();
        if (api == null || serving == null || leader == to) return false;
        serving.submit(
                "api",
                () -> api.transferLeadership(to.memberId(), outcome -> {
                    if (outcome instanceof Outcome.Success) count(fault);
                }));
        return false;
    }
}
