package io.actd.simulation.scenario;

import io.actd.protocol.extension.MembershipSettings;
import io.actd.simulation.InjectedBug;
import io.actd.simulation.ManagedPlan;
import io.actd.simulation.Plan;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.check.Expectation;
import io.actd.simulation.client.Workload;
import io.actd.simulation.fault.Nemesis;
import io.actd.simulation.fault.PlannedFault;
import io.actd.simulation.runner.RunSummary;
import io.actd.testkit.fault.Fault;
import io.actd.testkit.fault.Fault.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToLongFunction;

/**
 * A situation that only the simulation can produce, because its faults overlap and are timed to the millisecond. Each
 * seed varies all times. The default is 40 seconds with three members, three busy KV clients, two lease clients, three
 * watch streams and no faults.
 */
public final class TimedScenario {
    /** The target of a step whose network fault affects all links. */
    static final int ALL_LINKS = 0;

    /** The target of a step: the leader at that time. */
    static final int LEADER = PlannedFault.LEADER;

    /** The target of a step: a random host, the same in all steps of a round. */
    static final int RANDOM_HOST = -2;

    /** The target of a step: the first and the second host after {@link #RANDOM_HOST}. */
    static final int NEXT_HOST = -3;

    static final int SECOND_NEXT_HOST = -4;

    private static final long MILLI = 1_000_000;
    private static final long MIN_LOAD_MILLIS = 8_000;
    private static final Duration UNTIL_HEALED = Duration.ofHours(1);

    /**
     * One fault of a round.
     *
     * @param atMillis the time after the start of the round
     * @param host the index of the target host, or one of the constants above
     * @param durationMillis how long the fault lasts
     * @param argument as {@link PlannedFault#argument}
     */
    record Step(int atMillis, Kind kind, int host, int durationMillis, int argument) {
        Step(int atMillis, Kind kind, int host) {
            this(atMillis, kind, host, 0, 0);
        }

        Step(int atMillis, Kind kind, int host, int durationMillis) {
            this(atMillis, kind, host, durationMillis, 0);
        }
    }

    /**
     * An event that must occur.
     *
     * @param description its name
     * @param times counts how often it occurred
     */
    record Requirement(String description, ToLongFunction<RunSummary> times) {
        static Requirement fault(Fault.Kind kind) {
            return new Requirement(kind.name(), summary -> summary.faults(kind));
        }

        static Requirement crash(String failpoint) {
            return new Requirement(
                    "crash at " + failpoint, summary -> summary.crashes().getOrDefault(failpoint, 0L));
        }

        static Requirement event(CoverageEvent event) {
            return new Requirement(event.name(), summary -> summary.times(event));
        }
    }

    private record Rounds(int everyMillis, List<Step> steps) {}

    /** Its name in the track record. */
    final String name;

    final String description;
    final List<Requirement> requirements = new ArrayList<>();

    private final List<Rounds> rounds = new ArrayList<>();
    private final List<PlannedFault> minority = new ArrayList<>();
    private final List<PlannedFault> fixed = new ArrayList<>();
    private final List<Expectation> expectations = new ArrayList<>();
    private final MembershipSettings.Builder membership =
            MembershipSettings.newBuilder().setVoterGraceMillis(3_000).setReplicaGraceMillis(15_000);
    private String zones = "";
    private int members = 3;
    private int spares;
    private int seconds = 40;
    private int kvClients = 3;
    private Workload.Mix mix = Workload.Mix.MIXED;
    private int leases = 2;
    private int watches = 3;
    private int thinkMillis = 30;
    private int pauseMillis = 1_000;
    private int compactEveryMillis = 4_000;
    private int schedulingDelayMillis;
    private long snapshotCount = 10_000;
    private long catchupEntries = 5_000;

    TimedScenario(String name, String description) {
        this.name = name;
        this.description = description;
    }

    /** Sets the events that must occur; otherwise the scenario did not reach its situation. */
    void requires(Requirement... events) {
        requirements.addAll(List.of(events));
    }

    TimedScenario members(int count) {
        members = count;
        return this;
    }

    TimedScenario spares(int count) {
        spares = count;
        return this;
    }

    /** Makes the membership managed, with a light load, and grace periods of 3 s for voters and 15 s for replicas. */
    TimedScenario managed(int voters, int processes, int durationSeconds) {
        membership.setVoters(voters);
        return spares(processes - members)
                .durationSeconds(durationSeconds)
                .clients(3, Workload.Mix.MIXED, 150)
                .pauses(200);
    }

    /** Sets the zones, with one letter for each host. */
    TimedScenario zones(String letters) {
        zones = letters;
        return this;
    }

    TimedScenario replicaGrace(int millis) {
        membership.setReplicaGraceMillis(millis);
        return this;
    }

    /** Sets what must hold in every run with managed membership. */
    TimedScenario expects(Expectation... all) {
        expectations.addAll(List.of(all));
        return this;
    }

    /** Takes these steps once, at exactly their times. */
    TimedScenario once(Step... steps) {
        for (var step : steps) {
            fixed.add(new PlannedFault(
                    step.atMillis() * MILLI, step.kind(), step.host(), step.durationMillis() * MILLI, step.argument()));
        }
        return this;
    }

    TimedScenario durationSeconds(int duration) {
        seconds = duration;
        return this;
    }

    /** Sets the number of KV clients, their requests, and the maximum time between two requests. */
    TimedScenario clients(int count, Workload.Mix requestMix, int maxThinkMillis) {
        kvClients = count;
        mix = requestMix;
        thinkMillis = maxThinkMillis;
        return this;
    }

    /** Sets the maximum pause of KV clients after a burst of at most twenty requests. */
    TimedScenario pauses(int millis) {
        pauseMillis = millis;
        return this;
    }

    TimedScenario leases(int count) {
        leases = count;
        return this;
    }

    TimedScenario watches(int count) {
        watches = count;
        return this;
    }

    TimedScenario compactsEvery(int millis) {
        compactEveryMillis = millis;
        return this;
    }

    /** Sets the maximum scheduling delay of threads, which slows down history reads and responses. */
    TimedScenario schedulingDelay(int millis) {
        schedulingDelayMillis = millis;
        return this;
    }

    /** Keeps so few log entries that a briefly disconnected member needs a snapshot. */
    TimedScenario shortLog() {
        snapshotCount = 20;
        catchupEntries = 5;
        return this;
    }

    /** Returns a step in which the host's process crashes when it next reaches a failpoint. */
    static Step crashAt(int atMillis, int host, String failpoint, boolean powerLost) {
        int number = Nemesis.FAILPOINTS.indexOf(failpoint);
        if (number < 0) throw new IllegalArgumentException(failpoint);
        return new Step(atMillis, Kind.CRASH_AT_FAILPOINT, host, 0, 2 * number + (powerLost ? 0 : 1));
    }

    /** Repeats these steps in rounds, at intervals of 0.5 to 1.5 times {@code everyMillis}. */
    TimedScenario rounds(int everyMillis, Step... steps) {
        rounds.add(new Rounds(everyMillis, List.of(steps)));
        return this;
    }

    /** Gives the leader this fault at the end of the load. It lasts while the other members must serve clients. */
    TimedScenario lastingLeaderFault(Kind kind) {
        minority.add(new PlannedFault(seconds * 1_000L * MILLI, kind, LEADER, UNTIL_HEALED.toNanos(), 0));
        return this;
    }

    private void draw(Rounds series, SplittableRandom random, List<PlannedFault> faults) {
        int every = series.everyMillis();
        for (long round = jitter(every, random); round < seconds * 1_000L; round += jitter(every, random)) {
            int victim = random.nextInt(members);
            for (var step : series.steps()) {
                int host = step.host() >= LEADER ? step.host() : (victim + RANDOM_HOST - step.host()) % members;
                long at = round + jitter(step.atMillis(), random);
                long duration = jitter(step.durationMillis(), random);
                faults.add(new PlannedFault(at * MILLI, step.kind(), host, duration * MILLI, step.argument()));
            }
        }
    }

    /** Returns a random number between 0.5 and 1.5 times {@code mean}. */
    private static long jitter(long mean, SplittableRandom random) {
        return mean / 2 + random.nextLong(mean + 1);
    }

    /**
     * Returns how long the load must last to include about two of the rarest rounds. Steps at fixed times need the
     * whole duration.
     */
    Duration shortLoad() {
        var whole = Duration.ofSeconds(seconds);
        if (!fixed.isEmpty() || !minority.isEmpty()) return whole;
        int longestMillis = rounds.stream().mapToInt(Rounds::everyMillis).max().orElse(0);
        var twoRounds = Duration.ofMillis(Math.max(MIN_LOAD_MILLIS, 2L * longestMillis));
        return twoRounds.compareTo(whole) < 0 ? twoRounds : whole;
    }

    /** The plan of this scenario for one seed. */
    public Plan plan(long seed) {
        var random = new SplittableRandom(seed ^ name.hashCode());
        var faults = new ArrayList<>(fixed);
        for (var series : rounds) draw(series, random, faults);
        faults.sort(Comparator.comparingLong(PlannedFault::atNanos));
        var clients = new Plan.Clients(
                kvClients,
                mix,
                leases,
                false,
                watches,
                thinkMillis * MILLI,
                pauseMillis * MILLI,
                compactEveryMillis * MILLI);
        return new Plan(
                seed,
                name,
                members,
                spares,
                Duration.ofSeconds(seconds),
                clients,
                schedulingDelayMillis > 0 ? schedulingDelayMillis * MILLI : Plan.randomSchedulingDelayNanos(random),
                snapshotCount,
                catchupEntries,
                minority,
                InjectedBug.NONE,
                faults,
                membership.hasVoters()
                        ? new ManagedPlan(membership.build(), zones, members + spares, expectations)
                        : null,
                null);
    }
}
