package io.actd.simulation;

import io.actd.simulation.check.CoverageEvent;
import io.actd.testkit.fault.Fault;
import java.util.List;
import java.util.Map;

/**
 * The result of a simulation.
 *
 * @param hash the hash of the trace
 * @param virtualNanos the length of the simulation in virtual time
 * @param convergenceNanos the time from the healing of all faults until all members had the same state
 * @param majorityRecoveryNanos the time until a healthy majority served all calls; 0 if that was not checked
 * @param longestOutageNanos the longest time without a successful put, from the first such put to the end of the load
 * @param steps the number of tasks that ran
 * @param operations the number of client calls
 * @param succeeded the number of successful calls
 * @param revision the final store revision
 * @param powerLosses how often a single host lost power while its member ran, and lost unsynced data
 * @param faults how often each kind of fault took effect
 * @param crashes how often a process crashed at each failpoint
 * @param coverage how often each kind of event occurred; empty if the history was not checked
 * @param windows the number of history windows that were checked for linearizability
 * @param violations the violated invariants; empty if there are none
 */
public record Report(
        long hash,
        long virtualNanos,
        long convergenceNanos,
        long majorityRecoveryNanos,
        long longestOutageNanos,
        long steps,
        long operations,
        long succeeded,
        long revision,
        long powerLosses,
        Map<Fault.Kind, Integer> faults,
        Map<String, Integer> crashes,
        Map<CoverageEvent, Long> coverage,
        int windows,
        List<String> violations) {
    public Report {
        faults = Map.copyOf(faults);
        crashes = Map.copyOf(crashes);
        coverage = Map.copyOf(coverage);
        violations = List.copyOf(violations);
    }

    /** Returns whether no invariant was violated. */
    public boolean ok() {
        return violations.isEmpty();
    }

    /** Returns whether a power loss, of one host or of all, lost data. */
    public boolean hasLostData() {
        return powerLosses > 0 || faults.containsKey(Fault.Kind.POWER_LOSS_OF_ALL);
    }
}
