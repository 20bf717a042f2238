package io.actd.simulation;

import io.actd.simulation.client.Workload;
import io.actd.simulation.fault.Fault;
import io.actd.simulation.fault.FaultGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Everything that is decided before a simulation begins. The same plan with other faults is another simulation with the same
 * random choices.
 *
 * @param seed of all random choices during the simulation
 * @param scenario name of its scenario, empty for a mix of everything
 * @param members number of members at the start
 * @param spares number of machines that run no member at first
 * @param load how long clients and faults continue; then everything heals
 * @param clients number and behaviour of the clients
 * @param schedulingDelayNanos how late a thread may start, 0 for at once
 * @param snapshotCount applied entries between two snapshot marks
 * @param catchupEntries entries kept in memory for slow followers
 * @param minorityFaults faults of a few machines that stay for a while after all others have healed
 * @param injectedBug of all members, to test that the simulation notices it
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
        List<Fault> minorityFaults,
        InjectedBug injectedBug,
        List<Fault> faults) {
    /**
     * The clients of the cluster.
     *
     * @param kvClients number of clients that read and write pairs
     * @param mix the requests of these clients
     * @param leaseClients number of clients that hold leases
     * @param permissionClient whether there is a user whose permission is granted and revoked again and again
     * @param watchStreams number of watching clients, with one to four ranges each; the first also records all changes
     * @param thinkNanos longest time between an answer and the client's next request
     * @param pauseNanos longest pause after a burst of requests
     * @param compactEveryNanos longest time between two compactions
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

    public Plan {
        minorityFaults = List.copyOf(minorityFaults);
        faults = List.copyOf(faults);
    }

    /** The plan of this seed, with a mix of faults. With one of 32 seeds, disks are put back to an earlier state. */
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
                        faults(random.split(), members, grows ? spares : 0, load))
                .withMinority(FaultGenerator.ofMinority(random.split(), members + spares, load));
    }

    private static List<Fault> faults(SplittableRandom random, int members, int joining, Duration load) {
        var faults = new ArrayList<>(FaultGenerator.mixed(random, members + joining, load));
        faults.addAll(FaultGenerator.growth(random, joining, load));
        faults.addAll(FaultGenerator.lostDisks(random, members + joining, load)); // last, so that old seeds stay valid
        faults.sort(Comparator.comparingLong(Fault::atNanos));
        return faults;
    }

    /** The lateness of threads on an idle, a busy or a very busy machine. */
    public static long randomSchedulingDelayNanos(SplittableRandom random) {
        return SCHEDULING_DELAYS_NANOS[random.nextInt(SCHEDULING_DELAYS_NANOS.length)];
    }

    /** The number of members in the cluster of a seed: 1, 3 or 5. */
    public static int membersOf(long seed) {
        return switch (Math.floorMod(seed, 8)) {
            case 0, 3, 5 -> 1;
            case 6 -> 5;
            default -> 3;
        };
    }

    /** The part of this plan that {@code subset} leaves. */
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

    /** The same plan with only these faults, and no minority. */
    public Plan withFaults(List<Fault> newFaults) {
        return with(seed, load, clients, List.of(), injectedBug, newFaults);
    }

    /** The same plan for members with a fault of their own. */
    public Plan with(InjectedBug bug) {
        return with(seed, load, clients, minorityFaults, bug, faults);
    }

    /** The same plan, but a few machines keep these faults when all others heal. */
    public Plan withMinority(List<Fault> newFaults) {
        return with(seed, load, clients, newFaults, injectedBug, faults);
    }

    private Plan with(
            long newSeed,
            Duration newLoad,
            Clients newClients,
            List<Fault> newMinorityFaults,
            InjectedBug newBug,
            List<Fault> newFaults) {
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
                newFaults);
    }

    /** The command that runs this plan again. */
    public String command() {
        var selector = scenario.isEmpty() ? "--members " + members : "--scenario " + scenario;
        return "testing/simulate " + selector + " --seed " + seed
                + (injectedBug == InjectedBug.NONE ? "" : " " + injectedBug.option());
    }
}
