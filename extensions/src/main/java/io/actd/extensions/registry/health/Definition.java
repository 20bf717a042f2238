package io.actd.extensions.registry.health;

import java.time.Duration;

/** A parsed check definition. */
sealed interface Definition {
    /**
     * A check that can be probed.
     *
     * @param interval from the end of one probe to the start of the next
     * @param successThreshold consecutive passes that make a critical check passing
     * @param failureThreshold consecutive failures that make a passing check critical
     */
    record Valid(Probe probe, Duration interval, int successThreshold, int failureThreshold) implements Definition {}

    /** A check that stays critical. */
    record Invalid(String reason) implements Definition {}
}
