package io.actd.simulation.fault;

import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.FileDamage;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.cluster.NetworkFaults;
import io.actd.simulation.cluster.SecondCluster;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import io.actd.testkit.fault.Fault;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Injects the planned faults, and heals each after its duration, or all at once on request. */
public final class Nemesis {
    /**
     * The failpoints at which a process can crash, from the table in {@code docs/design/failpoints.md}. Only
     * {@code wal-in-sync} is missing: a crash there equals one at {@code wal-after-write-before-sync}. It exists for
     * slow syncs, which are {@link Fault.Kind#SLOW_DISK} here.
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
            "checkpoint-after-chunks",
            "checkpoint-after-rename-before-dirsync",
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
    private static final int DAMAGE_ATTEMPTS = 8;
    private static final long DAMAGE_RETRY_NANOS = 37_000_000L;

    private final List<Host> hosts;
    private final SimulatedNetwork network;
    private final RunQueue queue;
    private final StabilityTracker stability;
    private final MemberChanges changes;
    private final DiskCorruptions corruptions;
    private final LostDisks lostDisks;
    private final DamagedStores damagedStores;
    private final VirtualProcess process;
    private final Map<Fault.Kind, Integer> effectiveFaults = new EnumMap<>(Fault.Kind.class);
    private final Map<String, Integer> crashes = new TreeMap<>();
    private final List<Runnable> toUndo = new ArrayList<>();
    private long clusterWideLosses;
    private boolean finished;
    private @Nullable ManagedFaults managed;

    /**
     * Creates a nemesis without faults.
     *
     * @param stability is notified of all faults
     */
    public Nemesis(
            List<Host> hosts,
            SimulatedNetwork network,
            RunQueue queue,
            StabilityTracker stability,
            MemberChanges changes,
            DiskCorruptions corruptions,
            LostDisks lostDisks,
            DamagedStores damagedStores) {
        this.damagedStores = damagedStores;
        this.stability = stability;
        this.changes = changes;
        this.corruptions = corruptions;
        this.lostDisks = lostDisks;
        this.hosts = hosts;
        this.network = network;
        this.queue = queue;
        this.process = new VirtualProcess("!", queue, 1);
    }

    /** Enables the faults of a managed cluster. */
    public void use(ManagedFaults faults) {
        managed = faults;
    }

    /** Schedules all faults. Those at time 0 start immediately, before any host does. */
    public void schedule(List<PlannedFault> faults) {
        for (var fault : faults) {
            if (fault.atNanos() == 0) begin(fault);
            else process.after(fault.atNanos(), "fault", () -> begin(fault));
        }
    }

    /** Returns how often each kind took effect; a fault with a duration counts when it heals. */
    public Map<Fault.Kind, Integer> effectiveFaults() {
        return effectiveFaults;
    }

    /** Returns how often a process crashed at each failpoint; failpoints without a crash are absent. */
    public Map<String, Integer> crashes() {
        return crashes;
    }

    /** Returns how often a single host lost data in a power loss, planned or at a failpoint. */
    public long singleHostPowerLosses() {
        return hosts.stream()
                        .mapToLong(host -> host.disk().lossyPowerFailures())
                        .sum()
                - clusterWideLosses;
    }

    /** Heals all faults, and starts no more. */
    public void healAll() {
        finished = true;
        undoAll();
    }

    /** Heals all faults. Others may still begin. */
    void undoAll() {
        hosts.forEach(host -> host.crashes().disarm());
        var all = List.copyOf(toUndo);
        toUndo.clear();
        all.forEach(Runnable::run);
    }

    /**
     * Heals all faults, starts the lasting faults of {@code minority}, and then starts no more. It skips hosts without
     * a member, and never affects more than a minority.
     *
     * @return the healthy hosts, which can all reach each other
     */
    public List<Host> healAllBut(List<PlannedFault> minority) {
        undoAll();
        var members = hosts.stream().filter(Host::isInService).toList();
        var affected = new LinkedHashSet<Host>();
        var disconnected = new HashSet<Host>();
        for (var fault : minority) {
            var host = target(fault);
            if (host == null || !members.contains(host) || 2 * (affected.size() + 1) >= members.size()) continue;
            affected.add(host);
            if (fault.kind() == Fault.Kind.DISCONNECT_PAIR) disconnected.add(neighbour(host));
            begin(fault.onHost(hosts.indexOf(host)));
        }
        finished = true;
        return members.stream()
                .filter(one -> !affected.contains(one) && !disconnected.contains(one))
                .toList();
    }

    void begin(PlannedFault fault) {
        var host = target(fault);
        if (finished || host == null) return;
        stability.recordDisturbance();
        queue.trace().event(queue.now(), "!", fault + " at " + host.name());
        switch (fault.kind()) {
            case KILL -> countIf(host.stop(ExitCause.KILLED), fault);
            case POWER_LOSS -> countIf(host.stop(ExitCause.POWER_LOST), fault);
            case POWER_LOSS_OF_ALL -> countIf(powerOffAll(), fault);
            case CRASH_AT_FAILPOINT -> crashAt(host, fault);
            case CRASH_IN_FIRST_START -> crashInFirstStart(host, fault);
            case OFF -> countIf(switchOff(host, fault, () -> host.stop(ExitCause.KILLED)), fault);
            case DROP_CLIENT_CALLS -> dropCalls(host, fault);
            case PAUSE -> pause(host, fault);
            case SLOW_DISK -> slowDisk(host, fault);
            case SLOW_WAL ->
                undoAfter(fault, host.disk()::slowSyncs, host.disk().slowWalBy(fault.argument() * 1_000_000L));
            case SLOW_CPU -> delayTasks(host, fault, running -> running.throttle(fault.argument() * 1_000_000L));
            case STORE_HANGS ->
                delayTasks(
                        host, fault, running -> running.hang(fault.argument() % 2 == 0 ? "applier" : "store-flusher"));
            case LOW_BANDWIDTH ->
                degradeNetwork(fault, host, NetworkFaults.bandwidth(AffectedLinks.strength(fault) * 1_000L));
            case FALSE_ALARM -> countIf(host.isRunning() && reportDown(host, fault.argument()), fault);
            case DISK_ERRORS -> failDisk(host, fault);
            case DISK_FULL -> fillDisk(host, fault);
            case FLIPPED_BIT -> flipBit(host, fault);
            case STORE_DAMAGED -> damageStore(host, fault, DAMAGE_ATTEMPTS);
            case DISK_LOST -> {
                if (managed == null) lostDisks.lose(host, () -> count(fault));
                else managed.begin(fault, host);
            }
            case DISKS_MISSING -> countIf(loseDisksTemporarily(host, fault), fault);
            case DISK_CLONED -> countIf(cloneDisk(host, fault), fault);
            case DISK_ROLLBACK -> rollBackLater(host, fault);
            case CLOCK_JUMP -> countIf(jumpClock(host, fault.argument()), fault);
            case CLOCK_DRIFT -> countIf(driftClock(host, fault.argument()), fault);
            case ISOLATE, ISOLATE_INBOUND, ISOLATE_OUTBOUND, DISCONNECT_PAIR, SPLIT, SPLIT_ONE_WAY, RING ->
                partition(fault, host);
            case LOSSY -> degradeNetwork(fault, host, new NetworkFaults(0, AffectedLinks.strength(fault), 50, 200));
            case SLOW_NET ->
                degradeNetwork(fault, host, new NetworkFaults(AffectedLinks.strength(fault) * 1_000_000L, 0, 0, 50));
            case SLOW_ACKS ->
                degradeNetwork(fault, host, NetworkFaults.slowAcks(AffectedLinks.strength(fault) * 1_000_000L));
            case MOVE_LEADER -> moveLeader(host, fault);
            case MEMBER_LEAVES -> changes.leave(host, () -> count(fault));
            case MEMBER_JOINS -> changes.join(fault.argument() % 2 == 0, () -> count(fault));
            case MEMBER_REPLACED -> changes.replace(host, fault.argument() % 2 == 0, () -> count(fault));
            case ADDRESS_WRONG, ADDRESS_REUSED, ADDRESSES_SWAPPED, ADDRESSES_CHANGED ->
                new AddressFaults(hosts, this).begin(fault, host);
            case PROCESS_DIES,
                    PROCESS_STARTS,
                    GRACEFUL_STOP,
                    ZONE_OFF,
                    DRAIN,
                    POLICY_PAUSED,
                    VOTERS_SET,
                    DETECTOR_LIES,
                    FAULT_IN_CHANGE -> Objects.requireNonNull(managed).begin(fault, host);
            case SECOND_CLUSTER -> {
                var second = new SecondCluster(hosts, queue);
                process.after(fault.durationNanos() / 2, "meet", second::meetFirst);
                undoAfter(fault, () -> countIf(second.stop(), fault));
            }
            case UNPLUGGED -> {
                partition(fault, host);
                dropCalls(host, fault);
            }
            case FLAPPING, DISK_HANGS -> throw new IllegalArgumentException("not simulated: " + fault);
        }
    }

    /** Counts a fault whose effect is known at once. The others count themselves later. */
    void countIf(boolean effective, PlannedFault fault) {
        if (effective) count(fault);
    }

    void count(PlannedFault fault) {
        effectiveFaults.merge(fault.kind(), 1, Integer::sum);
    }

    private @Nullable Host target(PlannedFault fault) {
        return fault.host() == PlannedFault.LEADER ? leader() : hosts.get(fault.host());
    }

    private Host neighbour(Host host) {
        return hosts.get((hosts.indexOf(host) + 1) % hosts.size());
    }

    private @Nullable Host leader() {
        return hosts.stream().filter(Host::isLeader).findFirst().orElse(null);
    }

    void undoAfter(PlannedFault fault, Runnable undo) {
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

    /**
     * Heals the fault after its duration. It counts only if {@code evidence} has grown by then, which shows that it
     * took effect.
     */
    private void undoAfter(PlannedFault fault, LongSupplier evidence, Runnable undo) {
        long before = evidence.getAsLong();
        undoAfter(fault, () -> {
            if (evidence.getAsLong() > before) count(fault);
            undo.run();
        });
    }

    /** Cuts the power of all hosts; counts if at least one has lost data. */
    private boolean powerOffAll() {
        long withLostData =
                hosts.stream().filter(host -> host.stop(ExitCause.POWER_LOST)).count();
        clusterWideLosses += withLostData;
        return withLostData > 0;
    }

    private boolean loseDisksTemporarily(Host first, PlannedFault fault) {
        var restore = lostDisks.loseMajority(first);
        if (restore.isEmpty()) return false;
        undoAfter(fault, restore.get());
        return true;
    }

    private boolean cloneDisk(Host host, PlannedFault fault) {
        var copy = host.startClone();
        if (copy == null) return false;
        undoAfter(fault, copy::kill);
        return true;
    }

    private void rollBackLater(Host host, PlannedFault fault) {
        var rollBack = host.backUpDisk();
        process.after(fault.durationNanos(), "image", () -> lostDisks.rollBack(host, rollBack, () -> count(fault)));
    }

    /**
     * Counts when the process has crashed there. The repair failpoints need a torn WAL, which only a power loss during
     * a write leaves.
     */
    private void crashAt(Host host, PlannedFault fault) {
        int number = fault.argument();
        var cause = number % 2 == 0 ? ExitCause.POWER_LOST : ExitCause.KILLED;
        var failpoint = FAILPOINTS.get(number / 2 % FAILPOINTS.size());
        if (failpoint.contains("-repair-")) tearWrites(host, fault, TORN_WRITE_ATTEMPTS);
        crashAt(host, failpoint, cause, fault);
    }

    /** Counts when the process has crashed at that operation. */
    private void crashInFirstStart(Host host, PlannedFault fault) {
        var cause = fault.argument() % 2 == 0 ? ExitCause.POWER_LOST : ExitCause.KILLED;
        host.crashes().atDiskOperation(fault.argument(), cause, () -> count(fault));
    }

    /** Causes several power losses during writes, because not every one leaves a torn WAL. */
    private void tearWrites(Host host, PlannedFault fault, int times) {
        host.crashes().atFailpoint(TORN_WRITE_FAILPOINT, ExitCause.POWER_LOST, () -> {
            crashes.merge(TORN_WRITE_FAILPOINT, 1, Integer::sum);
            count(fault);
            if (times > 1) tearWrites(host, fault, times - 1);
        });
    }

    private void crashAt(Host host, String failpoint, ExitCause cause, PlannedFault fault) {
        host.crashes().atFailpoint(failpoint, cause, () -> {
            crashes.merge(failpoint, 1, Integer::sum);
            count(fault);
        });
    }

    private void pause(Host host, PlannedFault fault) {
        var paused = host.process();
        if (paused == null || paused.isPaused()) return;
        paused.pause();
        undoAfter(fault, paused::parkedTasks, paused::resume);
    }

    private void delayTasks(Host host, PlannedFault fault, Function<VirtualProcess, Runnable> delay) {
        var running = host.process();
        if (running != null) undoAfter(fault, running::parkedTasks, delay.apply(running));
    }

    private boolean reportDown(Host host, int peers) {
        boolean reported = false;
        var peer = host;
        for (int i = 0; i < peers; i++) {
            peer = neighbour(peer);
            reported |= network.reset(peer.memberId(), host.memberId(), true);
        }
        return reported;
    }

    boolean switchOff(Host host, PlannedFault fault, BooleanSupplier stop) {
        host.setPoweredOff(true);
        boolean wasRunning = stop.getAsBoolean();
        undoAfter(fault, () -> {
            host.setPoweredOff(false);
            if (!host.isRunning() && host.shouldRun()) host.start();
        });
        return wasRunning;
    }

    private void dropCalls(Host host, PlannedFault fault) {
        host.clientPort().setDropping(true);
        undoAfter(
                fault, host.clientPort()::droppedCalls, () -> host.clientPort().setDropping(false));
    }

    private void slowDisk(Host host, PlannedFault fault) {
        var undo = host.disk().slowBy(fault.argument() * 1_000_000L);
        undoAfter(fault, host.disk()::slowSyncs, undo);
    }

    /** Counts when the member has exited because of it. */
    private void failDisk(Host host, PlannedFault fault) {
        var undo = host.disk().fail(fault.argument());
        undoAfter(fault, host::diskErrorExits, undo);
    }

    /** Counts if a write failed for lack of space. */
    private void fillDisk(Host host, PlannedFault fault) {
        var undo = host.disk().fill(fault.argument());
        undoAfter(fault, host.disk()::noSpaceErrors, undo);
    }

    /** Counts when the member has failed to start. */
    private void flipBit(Host host, PlannedFault fault) {
        int drawn = fault.argument();
        var cause = drawn % 2 == 0 ? ExitCause.POWER_LOST : ExitCause.KILLED;
        corruptions.flip(host, cause, drawn / 2 % 2 == 0, drawn / 4 % 2 == 0, () -> count(fault));
    }

    /**
     * The fault ends with the scrub, so the repair must fit into the time in which a cluster recovers from any other
     * fault.
     */
    private void damageStore(Host host, PlannedFault fault, int attempts) {
        if (finished || attempts == 0) return;
        var kind = List.of(FileDamage.Kind.values()).get(fault.argument());
        if (damagedStores.damage(host, kind)) {
            count(fault);
            undoAfter(fault, DamagedStores.dailyScrub(host, kind));
        } else {
            process.after(DAMAGE_RETRY_NANOS, "damage", () -> damageStore(host, fault, attempts - 1));
        }
    }

    private static boolean jumpClock(Host host, int seconds) {
        host.clock().jump(seconds * 1000L);
        return host.isRunning() && seconds != 0;
    }

    private static boolean driftClock(Host host, int perMille) {
        host.clock().setRate(1 + perMille / 1000.0);
        return host.stop(ExitCause.KILLED);
    }

    private void partition(PlannedFault fault, Host host) {
        var all = hosts.stream().map(Host::address).toList();
        var serving =
                hosts.stream().filter(Host::isInService).map(Host::address).toList();
        var links = Partitions.of(fault, host.address(), all, serving);
        links.forEach(network::disconnect);
        LongSupplier lost =
                () -> links.stream().mapToLong(network::droppedByPartition).sum();
        undoAfter(fault, lost, () -> links.forEach(network::reconnect));
    }

    private void degradeNetwork(PlannedFault fault, Host affected, NetworkFaults faults) {
        var window = network.addFaults(faults, AffectedLinks.of(fault).links(affected, hosts));
        undoAfter(fault, window::hits, () -> network.removeFaults(window));
    }

    /** Counts when the transfer has succeeded. */
    private void moveLeader(Host to, PlannedFault fault) {
        var leader = leader();
        var server = leader == null ? null : leader.server();
        if (server == null || leader == to) return;
        var request = MoveLeaderRequest.newBuilder().setTargetID(to.memberId()).build();
        server.process().submit("api", () -> server.call(request).thenRun(() -> count(fault)));
    }
}
