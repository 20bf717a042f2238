package io.actd.simulation.runner;

import io.actd.simulation.Report;
import io.actd.simulation.check.CoverageEvent;
import io.actd.testkit.fault.Fault;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The aggregated results of many simulations. Thread-safe. */
public final class RunSummary {
    private final Map<Fault.Kind, Long> faults = new EnumMap<>(Fault.Kind.class);
    private final Map<String, Long> crashes = new TreeMap<>();
    private final Map<CoverageEvent, Long> coverage = new EnumMap<>(CoverageEvent.class);
    private final List<Long> convergenceNanos = new ArrayList<>();
    private final List<Long> majorityRecoveryNanos = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();
    private long seeds;
    private long replays;
    private long virtualNanos;
    private long steps;
    private long operations;
    private long powerLosses;
    private long runsWithLostData;
    private long runsWithDetectedLoss;

    synchronized void add(Report report) {
        seeds++;
        virtualNanos += report.virtualNanos();
        if (report.ok()) convergenceNanos.add(report.convergenceNanos());
        if (report.majorityRecoveryNanos() > 0) majorityRecoveryNanos.add(report.majorityRecoveryNanos());
        steps += report.steps();
        operations += report.operations();
        powerLosses += report.powerLosses();
        if (report.hasLostData()) runsWithLostData++;
        if (report.hasLostData() && !report.ok()) runsWithDetectedLoss++;
        report.faults().forEach((kind, times) -> faults.merge(kind, (long) times, Long::sum));
        report.coverage().forEach((event, times) -> coverage.merge(event, times, Long::sum));
        report.crashes().forEach((failpoint, times) -> crashes.merge(failpoint, (long) times, Long::sum));
    }

    synchronized void recordReplay() {
        replays++;
    }

    synchronized void recordFailure(Failure failure) {
        failures.add(failure);
    }

    /** The number of simulations, not counting replays. */
    public synchronized long seeds() {
        return seeds;
    }

    /** The number of simulations whose replay produced the same trace. */
    public synchronized long identicalReplays() {
        return replays;
    }

    /** The virtual time of all simulations, not counting replays. */
    public synchronized long virtualSeconds() {
        return virtualNanos / 1_000_000_000L;
    }

    /** The number of client calls in all simulations. */
    public synchronized long operations() {
        return operations;
    }

    /** How often a single host lost power while its member ran, and lost unsynced data. */
    public synchronized long powerLosses() {
        return powerLosses;
    }

    /** The number of simulations in which a power loss, of one host or of all, lost data. */
    public synchronized long runsWithLostData() {
        return runsWithLostData;
    }

    /** The number of simulations in which a power loss lost data and an invariant was violated. */
    public synchronized long runsWithDetectedLoss() {
        return runsWithDetectedLoss;
    }

    /** How often these kinds of faults took effect. */
    public synchronized long faults(Fault.Kind... kinds) {
        long sum = 0;
        for (var kind : kinds) sum += faults.getOrDefault(kind, 0L);
        return sum;
    }

    /** How often each kind of fault took effect; kinds that never did are absent. */
    public synchronized Map<Fault.Kind, Long> faultsByKind() {
        return new EnumMap<>(faults);
    }

    /** How often a process crashed at each failpoint; failpoints without a crash are absent. */
    public synchronized Map<String, Long> crashes() {
        return new TreeMap<>(crashes);
    }

    /** How often this kind of event occurred. */
    public synchronized long times(CoverageEvent event) {
        return coverage.getOrDefault(event, 0L);
    }

    /** How often any fault took effect. */
    public synchronized long allFaults() {
        return faults.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The failed simulations, in the order in which they failed. */
    public synchronized List<Failure> failures() {
        return List.copyOf(failures);
    }

    /** Formats one line with the distribution of recovery times, in virtual seconds. */
    public synchronized String recoveryTimes() {
        return "members converged after %s; %d majorities with failed calls recovered after %s"
                .formatted(
                        percentiles(convergenceNanos),
                        majorityRecoveryNanos.size(),
                        percentiles(majorityRecoveryNanos));
    }

    private static String percentiles(List<Long> nanos) {
        if (nanos.isEmpty()) return "-";
        var sorted = nanos.stream().sorted().toList();
        return "%.1f s (median), %.1f s (p99), %.1f s (max)"
                .formatted(percentile(sorted, 0.5), percentile(sorted, 0.99), percentile(sorted, 1));
    }

    /** Returns a percentile of sorted values, in seconds; {@code fraction} is 0.99 for the 99th. */
    private static double percentile(List<Long> sorted, double fraction) {
        return sorted.get((int) Math.ceil(fraction * sorted.size()) - 1) / 1e9;
    }

    /** Formats one line with all totals, and the speed given that the runs took {@code realSeconds}. */
    public synchronized String summary(double realSeconds) {
        return "%d seeds (%d of them twice), %d operations, %d faults, %d power losses, %d steps, %.2f virtual days in %.1f s: %.0f x real time; %s"
                .formatted(
                        seeds,
                        replays,
                        operations,
                        allFaults(),
                        powerLosses,
                        steps,
                        virtualSeconds() / 86_400.0,
                        realSeconds,
                        virtualNanos / 1e9 / realSeconds,
                        failures.isEmpty() ? "none failed" : failures.size() + " FAILED");
    }
}
