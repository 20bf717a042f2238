package io.actd.simulation;

import io.actd.simulation.client.Workload;
import io.actd.simulation.fault.FaultGenerator;
import io.actd.simulation.fault.PlannedFault;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Fault;
import io.actd.testkit.fault.Scenario;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The complete input of a simulation. Changing the faults of a plan gives another simulation with the same seed.
 *
 * @param seed seeds all random choices during the simulation
 * @param scenario the name of the scenario; empty for a random mix of faults
 * @param members the initial cluster size
 * @param spares the number of hosts that run no member at first
 * @param load how long clients and faults are active; afterwards all faults heal
 * @param clients the number and behaviour of the clients
 * @param schedulingDelayNanos the maximum delay before a thread runs; 0 for none
 * @param snapshotCount the number of applied entries between two snapshots
 * @param catchupEntries the number of entries kept in memory for slow followers
 * @param minorityFaults faults of a minority of hosts that last for a while after all others have healed
 * @param injectedBug a defect of all members, to verify that the simulation detects it
 * @param managed null for manual membership
 * @param steps played after the load, while the clients continue; null if the plan has only planned faults
 */
public record Plan(
        long seed,
        String scenario,
        int members,
        int spares,
        Duration load,
        Clients clients,
        long schedulingDelayNanos,
        long snapshotCount,
        long catchupEntries,
        List<PlannedFault> minorityFaults,
        InjectedBug injectedBug,
        List<PlannedFault> faults,
        @Nullable ManagedPlan managed,
        @Nullable Scenario steps) {
    /**
     * The clients of the cluster.
     *
     * @param kvClients the number of clients that read and write keys
     * @param mix the requests of the KV clients
     * @param leaseClients the number of clients that hold leases
     * @param permissionClient whether a user's permission is repeatedly granted and revoked
     * @param watchStreams the number of watch streams, with one to four watches each; the first also records all events
     * @param thinkNanos the maximum time between a response and the client's next request
     * @param pauseNanos the maximum pause after a burst of requests
     * @param compactEveryNanos the maximum time between two compactions
     */
    public record Clients(
            int kvClients,
            Workload.Mix mix,
            int leaseClients,
            boolean permissionClient,
            int watchStreams,
            long thinkNanos,
            long pauseNanos,
            long compactEveryNanos) {
        Clients withKvClients(int count) {
            return new Clients(
                    count,
                    mix,
                    leaseClients,
                    permissionClient,
                    watchStreams,
                    thinkNanos,
                    pauseNanos,
                    compactEveryNanos);
        }
    }

    private static final int WATCHES = 4;
    private static final long COMPACT_EVERY_NANOS = 4_000_000_000L;
    private static final int MAX_MEMBERS = 5;
    private static final long[] SCHEDULING_DELAYS_NANOS = {0, 50_000, 2_000_000};
    private static final Clients STEADY_CLIENTS =
            new Clients(5, Workload.Mix.MIXED, 2, false, 2, 40_000_000, 100_000_000, COMPACT_EVERY_NANOS);

    public Plan {
        minorityFaults = List.copyOf(minorityFaults);
        faults = List.copyOf(faults);
    }

    /** Returns the default plan of a seed. One seed in seven has managed membership. */
    public static Plan of(long seed) {
        return Math.floorMod(seed, 7) == 0 ? managed(seed) : mixed(seed, membersOf(seed));
    }

    /** Returns the plan that plays a scenario of the test kit under a steady load. The seed varies all times. */
    public static Plan of(Scenario scenario, long seed) {
        var random = new SplittableRandom(seed ^ scenario.name().hashCode());
        return new Plan(
                seed,
                scenario.name(),
                scenario.members(),
                0,
                Duration.ofMillis(random.nextInt(1_500, 2_500)),
                STEADY_CLIENTS,
                randomSchedulingDelayNanos(random),
                100,
                100,
                List.of(),
                InjectedBug.NONE,
                List.of(),
                null,
                scenario);
    }

    /** Returns whether the members have their extensions. In one mixed plan in eleven they have only what etcd has. */
    public boolean hasExtensions() {
        return !scenario.isEmpty() || managed != null || Math.floorMod(seed, 11) != 10;
    }

    boolean damagesStores() {
        return faults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.STORE_DAMAGED);
    }

    /**
     * Only the leader knows what a rolled-back disk had acknowledged, so in such a plan even a slow leader must stay.
     */
    boolean avoidsSlowMembers() {
        return faults.stream().noneMatch(fault -> fault.kind() == Fault.Kind.DISK_ROLLBACK);
    }

    /**
     * Returns the plan of a seed with managed membership: three or five voters, two or three more hosts, and a random
     * mix of faults.
     */
    public static Plan managed(long seed) {
        var random = new SplittableRandom(~seed);
        int voters = random.nextInt(4) == 0 ? 5 : 3;
        int members = random.nextBoolean() ? voters : 3;
        int hosts = voters + random.nextInt(2, 4);
        var load = Duration.ofSeconds(random.nextInt(30, 70));
        var base = mixed(seed, members);
        return new Plan(
                seed,
                "",
                members,
                hosts - members,
                load,
                base.clients,
                base.schedulingDelayNanos,
                base.snapshotCount,
                base.catchupEntries,
                List.of(),
                InjectedBug.NONE,
                FaultGenerator.managed(random.split(), hosts, load),
                ManagedPlan.random(random, voters, hosts),
                null);
    }

    /**
     * Returns the plan of a seed, with manual membership and a random mix of faults. One seed in 32 rolls disks back to
     * an earlier state.
     */
    public static Plan mixed(long seed, int members) {
        var plan = mixedWithoutRollback(seed, members);
        if (members < 3 || Math.floorMod(seed, 32) != 7) return plan;
        return plan.withFaults(FaultGenerator.diskRollbacks(new SplittableRandom(seed), members, plan.load()));
    }

    private static Plan mixedWithoutRollback(long seed, int members) {
        var random = new SplittableRandom(seed ^ 0x9e3779b97f4a7c15L);
        var load = Duration.ofSeconds(30 + random.nextInt(90));
        boolean grows = members < MAX_MEMBERS && random.nextInt(8) == 0;
        int spares = grows ? MAX_MEMBERS - members : random.nextInt(2);
        var clients = new Clients(
                2 + random.nextInt(4),
                Workload.Mix.MIXED,
                random.nextInt(4),
                Math.floorMod(seed, 4) == 1,
                WATCHES,
                2_000_000L << random.nextInt(8),
                2_000_000_000L << random.nextInt(5),
                COMPACT_EVERY_NANOS);
        return new Plan(
                        seed,
                        "",
                        members,
                        spares,
                        load,
                        clients,
                        randomSchedulingDelayNanos(random),
                        10L << random.nextInt(7),
                        5L << random.nextInt(6),
                        List.of(),
                        InjectedBug.NONE,
                        faults(random.split(), members, grows ? spares : 0, load),
                        null,
                        null)
                .withMinority(FaultGenerator.ofMinority(random.split(), members + spares, load));
    }

    private static List<PlannedFault> faults(SplittableRandom random, int members, int joining, Duration load) {
        var faults = new ArrayList<>(FaultGenerator.mixed(random, members + joining, load));
        faults.addAll(FaultGenerator.growth(random, joining, load));
        faults.addAll(FaultGenerator.lostDisks(random, members + joining, load));
        // Drawn last, so that existing seeds keep their other faults.
        faults.addAll(FaultGenerator.addresses(random, members + joining, load));
        // Random read errors could make the last intact store unusable.
        if (faults.addAll(FaultGenerator.damagedStores(random, members + joining, load))) {
            faults.removeIf(fault -> fault.kind() == Fault.Kind.DISK_ERRORS);
        }
        faults.addAll(FaultGenerator.partialFailures(random, members + joining, load));
        faults.sort(Comparator.comparingLong(PlannedFault::atNanos));
        return faults;
    }

    /** Picks the maximum scheduling delay of an idle, a busy or an overloaded host. */
    public static long randomSchedulingDelayNanos(SplittableRandom random) {
        return SCHEDULING_DELAYS_NANOS[random.nextInt(SCHEDULING_DELAYS_NANOS.length)];
    }

    /** Returns the default cluster size for a seed: 1, 3 or 5. */
    private static int membersOf(long seed) {
        return switch (Math.floorMod(seed, 8)) {
            case 0, 3, 5 -> 1;
            case 6 -> 5;
            default -> 3;
        };
    }

    /** Returns this plan reduced to {@code subset}. */
    public Plan subset(PlanSubset subset) {
        var remaining = subset.faults().stream().map(faults::get).toList();
        return with(
                subset.runSeed(),
                subset.load(),
                clients.withKvClients(subset.clients()),
                minorityFaults,
                injectedBug,
                remaining);
    }

    /** Returns this plan with clients and faults that end after this time, as with {@code --load-millis}. */
    public Plan withLoad(Duration newLoad) {
        return with(seed, newLoad, clients, minorityFaults, injectedBug, faults);
    }

    /** Returns this plan with only these faults, and without minority faults. */
    public Plan withFaults(List<PlannedFault> newFaults) {
        return with(seed, load, clients, List.of(), injectedBug, newFaults);
    }

    /** Returns this plan with a bug injected into all members. */
    public Plan with(InjectedBug bug) {
        return with(seed, load, clients, minorityFaults, bug, faults);
    }

    /** Returns this plan with faults that a minority keeps after all others have healed. */
    public Plan withMinority(List<PlannedFault> newFaults) {
        return with(seed, load, clients, newFaults, injectedBug, faults);
    }

    private Plan with(
            long newSeed,
            Duration newLoad,
            Clients newClients,
            List<PlannedFault> newMinorityFaults,
            InjectedBug newBug,
            List<PlannedFault> newFaults) {
        return new Plan(
                newSeed,
                scenario,
                members,
                spares,
                newLoad,
                newClients,
                schedulingDelayNanos,
                snapshotCount,
                catchupEntries,
                newMinorityFaults,
                newBug,
                newFaults,
                managed,
                steps);
    }

    /** Returns the command line that replays this plan. */
    public String command() {
        var mix = managed == null ? "--members " + members : "--managed";
        var name = steps == null ? scenario : '"' + scenario + '"';
        var selector = scenario.isEmpty() ? mix : "--scenario " + name;
        var size = steps == null ? "" : TestSize.of("", "JAVA_TOOL_OPTIONS=-Dactd.fullSize=true ");
        return size + "testing/simulate " + selector + " --seed " + seed
                + (injectedBug == InjectedBug.NONE ? "" : " " + injectedBug.option());
    }
}
