package io.actd.node.server;

import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs periodic checks on the actor system's scheduler. */
final class PeriodicChecks {
    private static final Logger log = LoggerFactory.getLogger(PeriodicChecks.class);

    private PeriodicChecks() {}

    /**
     * Repeats a check until the actor system terminates. Catches exceptions, which would make Pekko cancel the
     * schedule.
     */
    static void every(ActorSystem<?> system, Duration period, Runnable check) {
        Runnable guarded = () -> {
            try {
                check.run();
            } catch (RuntimeException e) {
                log.warn("periodic check failed", e);
            }
        };
        system.scheduler().scheduleWithFixedDelay(period, period, guarded, system.executionContext());
    }
}
