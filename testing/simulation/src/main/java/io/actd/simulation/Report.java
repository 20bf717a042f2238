package io.actd.simulation;

import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.fault.Fault;
import java.util.List;
import java.util.Map;

/**
 * The result of a simulation.
 *
 * @param hash of everything that happened
 * @param virtualNanos length of the simulation in virtual time
 * @param convergenceNanos time from the end of all faults until all members were in the same state again
 * @param majorityRecoveryNanos time until an undisturbed majority answered all calls, 0 if there was none
 * @param steps number of tasks that ran
 * @param operations number of calls by clients
 * @param succeeded number of calls that were answered
 * @param revision of the store at the end
 * @param powerLosses how often a single machine lost power while its member ran, and lost data that was not durable
 * @param faults how often each kind took effect
 * @param crashes how often a process died at each failpoint
 * @param coverage how often each kind of event occurred; empty if the history was not checked
 * @param windows number of parts of the history for which an order was searched
 * @param violations broken promises; empty if there are none
 */
public record Report(
        long hash,
        long virtualNanos,
        long convergenceNanos,
        long majorityRecoveryNanos,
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

    public boolean ok() {
        return violations.isEmpty();
    }

    /** True if a power loss, of one machine or of all, lost data. */
    public boolean hasLostData() {
        return powerLosses > 0 || faults.containsKey(Fault.Kind.POWER_LOSS_OF_ALL);
    }
}
