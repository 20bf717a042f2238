package io.actd.simulation.fault;

import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.simulation.client.Recorder;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.testkit.check.Operation;
import io.actd.testkit.fault.Cluster;
import io.actd.testkit.fault.Condition;
import io.actd.testkit.fault.Fault;
import io.actd.testkit.fault.Fault.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Lets a scenario control a running simulation. Each method advances the virtual time until it can return, while the
 * simulation's clients continue and its invariants are checked.
 *
 * <p>The simulated operator does not wait for {@link #heal}: it soon restarts a member whose disk is lost or fails, and
 * replaces one that rejects its files.
 */
public final class SimulatedCluster implements Cluster {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** A bit may be in a place that no start reads. */
    private static final int MAX_BIT_FLIPS = 30;

    /** The argument with which {@link Nemesis} kills the process, and later replaces the member by a learner. */
    private static final int KILL_AND_REPLACE = 1;

    /** The argument of these kinds also selects the links. */
    private static final Set<Kind> LINK_KINDS =
            EnumSet.of(Kind.LOSSY, Kind.SLOW_NET, Kind.SLOW_ACKS, Kind.LOW_BANDWIDTH);

    /** The kinds that {@link Nemesis} keeps up until it is told to heal them, and then counts if they had an effect. */
    private static final Set<Kind> LASTING_KINDS = EnumSet.of(
            Kind.PAUSE,
            Kind.SLOW_CPU,
            Kind.SLOW_DISK,
            Kind.SLOW_WAL,
            Kind.STORE_HANGS,
            Kind.DISK_ERRORS,
            Kind.DISK_FULL,
            Kind.ISOLATE,
            Kind.ISOLATE_INBOUND,
            Kind.ISOLATE_OUTBOUND,
            Kind.RING,
            Kind.UNPLUGGED,
            Kind.DROP_CLIENT_CALLS);

    private final List<Host> hosts;
    private final Nemesis nemesis;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final BooleanSupplier isRepaired;
    private final Consumer<Duration> runFor;
    private final Set<Host> faulty = new HashSet<>();
    private final Map<Host, Integer> clockOffsetSeconds = new HashMap<>();

    /** For each lasting fault, how often its kind had taken effect before it began. */
    private final Map<Kind, Integer> earlierEffects = new EnumMap<>(Kind.class);

    /** The faults whose removed members join again when the cluster is healed. */
    private final List<PlannedFault> replacements = new ArrayList<>();

    /** The term at the first fault; 0 before it. */
    private long firstTerm;

    /**
     * Creates the cluster of these hosts, whose membership must be manual.
     *
     * @param isRepaired whether the simulated operator has finished all membership changes and repairs
     * @param runFor advances the simulation, and throws an {@link AssertionError} if an invariant is violated
     */
    public SimulatedCluster(
            List<Host> hosts,
            Nemesis nemesis,
            Recorder recorder,
            RunQueue queue,
            SplittableRandom random,
            BooleanSupplier isRepaired,
            Consumer<Duration> runFor) {
        this.hosts = hosts;
        this.nemesis = nemesis;
        this.recorder = recorder;
        this.queue = queue;
        this.random = random;
        this.isRepaired = isRepaired;
        this.runFor = runFor;
    }

    @Override
    public void inject(Fault fault) {
        var targets = select(fault.target());
        if (firstTerm == 0) firstTerm = term();
        if (fault.kind() != Kind.MOVE_LEADER) faulty.addAll(targets);
        boolean ofWholeNetwork = fault.kind() == Kind.RING || LINK_KINDS.contains(fault.kind());
        for (var host : ofWholeNetwork ? targets.subList(0, 1) : targets) {
            inject(planned(fault, host), host);
        }
        if (fault.kind() == Kind.GRACEFUL_STOP) {
            await("the processes exit", () -> targets.stream().noneMatch(Host::isRunning));
        }
    }

    private void inject(PlannedFault fault, Host host) {
        switch (fault.kind()) {
            case KILL, OFF -> switchOff(fault, host, () -> host.stop(ExitCause.KILLED));
            case POWER_LOSS -> switchOff(fault, host, () -> host.stop(ExitCause.POWER_LOST));
            case GRACEFUL_STOP -> switchOff(fault, host, host::stopGracefully);
            case CLOCK_JUMP -> setClock(host, fault.argument());
            case MOVE_LEADER -> complete(fault);
            case MEMBER_REPLACED -> {
                complete(fault.withKind(Kind.MEMBER_LEAVES));
                replacements.add(fault);
            }
            case DISK_LOST -> {
                nemesis.begin(fault);
                check(host.hasLostState(), "the cluster cannot afford " + fault);
            }
            case FLIPPED_BIT -> flipBitsUntilStartFails(fault);
            default -> beginLasting(fault, host);
        }
    }

    private PlannedFault planned(Fault fault, Host host) {
        boolean ofOwnLinks = LINK_KINDS.contains(fault.kind()) && fault.target() != Fault.Target.ALL;
        int argument = ofOwnLinks ? AffectedLinks.HOST_LINKS.argument(fault.argument()) : fault.argument();
        return new PlannedFault(
                queue.now(), fault.kind(), hosts.indexOf(host), FaultGenerator.UNTIL_HEALED_NANOS, argument);
    }

    private void switchOff(PlannedFault fault, Host host, BooleanSupplier stop) {
        check(host.isRunning(), "no process runs for " + fault);
        queue.trace().event(queue.now(), "!", fault.toString());
        nemesis.countIf(nemesis.switchOff(host, fault, stop), fault);
    }

    private void setClock(Host host, int offsetSeconds) {
        int jumpSeconds = offsetSeconds - clockOffsetSeconds.getOrDefault(host, 0);
        clockOffsetSeconds.put(host, offsetSeconds);
        if (jumpSeconds == 0) return;
        nemesis.begin(new PlannedFault(queue.now(), Kind.CLOCK_JUMP, hosts.indexOf(host), 0, jumpSeconds));
    }

    /** Begins a change that needs a leader, and waits until it is done. */
    private void complete(PlannedFault change) {
        awaitLeader();
        int before = effects(change.kind());
        nemesis.begin(change);
        await(change + " completes", () -> effects(change.kind()) > before);
    }

    private void flipBitsUntilStartFails(PlannedFault fault) {
        int before = effects(fault.kind());
        for (int flips = 0; effects(fault.kind()) == before; flips++) {
            check(flips < MAX_BIT_FLIPS, "no start fails after " + fault);
            nemesis.begin(fault.withArgument(KILL_AND_REPLACE));
            await("the member reads its files", () -> effects(fault.kind()) > before || isRepaired.getAsBoolean());
        }
    }

    private void beginLasting(PlannedFault fault, Host host) {
        if (!LASTING_KINDS.contains(fault.kind()) && !LINK_KINDS.contains(fault.kind())) {
            throw new IllegalArgumentException("a simulated scenario cannot have " + fault.kind());
        }
        earlierEffects.put(fault.kind(), effects(fault.kind()));
        long exits = host.diskErrorExits();
        nemesis.begin(fault);
        if (fault.kind() == Kind.DISK_ERRORS) await("the member exits", () -> host.diskErrorExits() > exits);
    }

    private int effects(Kind kind) {
        return nemesis.effectiveFaults().getOrDefault(kind, 0);
    }

    /** Also fails if a lasting fault has had no effect, such as a partition that has dropped no message. */
    @Override
    public void heal() {
        nemesis.undoAll();
        earlierEffects.forEach((kind, before) -> check(effects(kind) > before, kind + " had no effect"));
        earlierEffects.clear();
        hosts.forEach(host -> setClock(host, 0));
        replacements.forEach(fault -> complete(fault.withKind(Kind.MEMBER_JOINS)));
        replacements.clear();
        await(
                "all members serve and vote",
                () -> isRepaired.getAsBoolean() && hosts.stream().allMatch(SimulatedCluster::servesAndVotes));
        faulty.clear();
    }

    private static boolean servesAndVotes(Host host) {
        return host.isReady() && host.isActiveVoter();
    }

    @Override
    public void await(Condition condition) {
        int earlierCalls = recorder.operations().size();
        long startNanos = queue.now();
        switch (condition) {
            case Condition.Writes(int count) ->
                await(count + " writes succeed", () -> writesSince(earlierCalls, startNanos) >= count);
            case Condition.NoWrites(var time) -> {
                runFor.accept(time);
                check(writesSince(earlierCalls, startNanos) == 0, "a write was acknowledged");
            }
            case Condition.Elapsed(var time) -> runFor.accept(time);
            case Condition.HealthyLeader() ->
                await("a healthy member leads", () -> hosts.stream()
                        .anyMatch(host -> host.isLeader() && !faulty.contains(host)));
            case Condition.SameTerm() -> check(term() == firstTerm, "term " + firstTerm + " has become " + term());
        }
    }

    /** Counts the acknowledged writes that began at this time or later, when that many calls had completed. */
    private long writesSince(int earlierCalls, long startNanos) {
        var calls = recorder.operations();
        return calls.subList(earlierCalls, calls.size()).stream()
                .filter(call -> call.callNanos() >= startNanos && isAcknowledgedWrite(call))
                .count();
    }

    private static boolean isAcknowledgedWrite(Operation call) {
        var request = call.request();
        boolean writes = request instanceof PutRequest
                || request instanceof DeleteRangeRequest
                || (request instanceof TxnRequest txn && !ReadOnlyTxn.accepts(txn));
        return writes && call.outcome() instanceof Operation.Success;
    }

    private List<Host> select(Fault.Target target) {
        return switch (target) {
            case LEADER -> List.of(awaitLeader());
            case FOLLOWER -> List.of(healthyFollower());
            case FIRST -> List.of(hosts.get(0));
            case SECOND -> List.of(hosts.get(1));
            case THIRD -> List.of(hosts.get(2));
            case ALL -> hosts;
        };
    }

    /** A deposed leader may not know it yet, so the highest term decides. */
    private Host awaitLeader() {
        await("a leader is elected", () -> hosts.stream().anyMatch(Host::isLeader));
        return hosts.stream()
                .filter(Host::isLeader)
                .max(Comparator.comparingLong(SimulatedCluster::termOf))
                .orElseThrow();
    }

    private Host healthyFollower() {
        var leader = awaitLeader();
        var followers = hosts.stream()
                .filter(host -> host != leader && !faulty.contains(host))
                .toList();
        check(!followers.isEmpty(), "there is no healthy follower");
        return followers.get(random.nextInt(followers.size()));
    }

    private long term() {
        return hosts.stream().mapToLong(SimulatedCluster::termOf).max().orElseThrow();
    }

    private static long termOf(Host host) {
        var api = host.api();
        return api == null ? 0 : api.status().term();
    }

    private void await(String what, BooleanSupplier condition) {
        long endNanos = queue.now() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (queue.now() >= endNanos) throw new AssertionError("not within " + TIMEOUT + ": " + what);
            runFor.accept(POLL_INTERVAL);
        }
    }

    private static void check(boolean holds, String otherwise) {
        if (!holds) throw new AssertionError(otherwise);
    }
}
