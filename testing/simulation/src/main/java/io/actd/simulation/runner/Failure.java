package io.actd.simulation.runner;

import io.actd.simulation.Plan;

/**
 * A simulation that failed.
 *
 * @param plan the plan that reproduces it
 * @param violation the violated invariants, or the reason why they could not be checked
 */
public record Failure(Plan plan, String violation) {
    /** Describes a simulation that threw an exception. */
    static String crash(Throwable thrown) {
        return "CRASH of the simulation: " + thrown;
    }

    @Override
    public String toString() {
        return plan.command() + ": " + violation;
    }
}
