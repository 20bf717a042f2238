package io.actd.simulation.runner;

import io.actd.simulation.Plan;

/**
 * A simulation that failed.
 *
 * @param plan of the simulation
 * @param violation the broken promises, or the reason why they could not be checked
 */
public record Failure(Plan plan, String violation) {
    /** The text for a simulation that ended with an exception. */
    static String crash(Throwable thrown) {
        return "CRASH of the simulation: " + thrown;
    }

    @Override
    public String toString() {
        return plan.command() + ": " + violation;
    }
}
