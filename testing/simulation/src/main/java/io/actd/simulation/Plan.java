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
 * @param latenessNanos how late a thread may start, 0 for at once
 * @param snapshotCount applied entries between two snapshot marks
 * @param catchupEntries entries kept in memory for slow followers
 * @param minority faults of a few machines that stay for a while after all others have healed
 * @param flaw of all members, to test that the simulation notices it
 */
public record Plan(
        long seed,
        String scenario,
        int members,
        int spares,
        Duration load,
        Clients clients,
        long latenessNanos,
        long snapshotCount,
        long catchupEntries,
        List<Fault> minority,
        InjectedBug flaw,
        List<Fault> faults) {
    /**
     * The clients of the cluster.
     *
     * @param pairs number of clients that read and write pairs
     * @param mix the requests of these clients
     * @param leases number of clients that hold leases
     * @param rights whether there is a user whose permission is granted and revoked again and again
     * @param watches number of watching clients, with one to four ranges each; the first also records all changes
     * @param thinkNanos longest time between an answer and the client's next request
     * @param pauseNanos longest pause after a burst of requests
     * @param compactEveryNanos longest time between two compactions
     */
    public record Clients(
            int pairs,
            Workload.Mix mix,
            int leases,
            boolean rights,
            int watches,
            long thinkNanos,
            long pauseNanos,
            long compactEveryNanos) {
        Clients withPairs(int fewer) {
            return new Clients(fewer, mix, leases, rights, watches, thinkNanos, pauseNanos, compactEveryNanos);
        }
    }

    private static final int WATCHES = 4;
    private static final long COMPACT_EVERY_NANOS = 4_000_000_000L;
    private static final int MOST_MEMBERS = 5;
    private static final long[] LATENESS = {0, 50_000, 2_000_000};

    public Plan {
        minority = List.copyOf(minority);
        faults = List.copyOf(faults);
    }

    /** The plan of this seed, with a mix of faults. With one of 32 seeds, disks are put back to an earlier state. */
    public static Plan mixed(long seed, int members) {
        var plan = mixedWithoutPutBack(seed, members);
        if (members < 3 || Math.floorMod(seed, 32) != 7) return plan;
        return plan.withFaults(FaultGenerator.disksPutBack(new SplittableRandom(seed), members, plan.load()));
    }

    private static Plan mixedWithoutPutBack(long seed, int members) {
        var random = new SplittableRandom(seed ^ 0x9e3779b97f4a7c15L);
        var load = Duration.ofSeconds(30 + random.nextInt(90));
        boolean grows = members < MOST_MEMBERS && random.nextInt(8) == 0;
        int spares = grows ? MOST_MEMBERS - members : random.nextInt(2);
        var clients = new Clients(
                2 + random.nextInt(4),
                Workload.Mix.USUAL,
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
                        lateness(random),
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
    public static long lateness(SplittableRandom random) {
        return LATENESS[random.nextInt(LATENESS.length)];
    }

    /** The number of members in the cluster of a seed: 1, 3 or 5. */
    public static int membersOf(long seed) {
        return switch (Math.floorMod(seed, 8)) {
            case 0, 3, 5 -> 1;
            case 6 -> 5;
            default -> 3;
        };
    }

    /** The part of this plan that {@code cut} leaves. */
    public Plan cut(PlanSubset cut) {
        var left = cut.faults().stream().map(faults::get).toList();
        return with(cut.draw(), cut.load(), clients.withPairs(cut.clients()), minority, flaw, left);
    }

    /** The same plan with only these faults, and no minority. */
    public Plan withFaults(List<Fault> some) {
        return with(seed, load, clients, List.of(), flaw, some);
    }

    /** The same plan for members with a fault of their own. */
    public Plan with(InjectedBug some) {
        return with(seed, load, clients, minority, some, faults);
    }

    /** The same plan, but a few machines keep these faults when all others heal. */
    public Plan withMinority(List<Fault> some) {
        return with(seed, load, clients, some, flaw, faults);
    }

    private Plan with(
            long itsSeed,
            Duration itsLoad,
            Clients itsClients,
            List<Fault> itsMinority,
            InjectedBug itsFlaw,
            List<Fault> itsFaults) {
        return new Plan(
                itsSeed,
                scenario,
                members,
                spares,
                itsLoad,
                itsClients,
                latenessNanos,
                snapshotCount,
                catchupEntries,
                itsMinority,
                itsFlaw,
                itsFaults);
    }

    /** The command that runs this plan again. */
    public String command() {
        var which = scenario.isEmpty() ? "--members " + members : "--scenario " + scenario;
        return "testing/simulate " + which + " --seed " + seed + (flaw == InjectedBug.NONE ? "" : " " + flaw.option());
    }
}
