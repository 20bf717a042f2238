package io.actd.node.server;

import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs checks at intervals as long as a member runs. */
final class PeriodicChecks {
    private static final Logger log = LoggerFactory.getLogger(PeriodicChecks.class);

    private PeriodicChecks() {}

    /** Repeats a check until the actor system ends, even if it throws: Pekko's scheduler alone would then stop repeating it. */
    static void every(ActorSystem<?> system, Duration period, Runnable look) {
        Runnable guarded = () -> {
            try {
                look.run();
            } catch (RuntimeException e) {
                log.warn("a look at the member failed; the next one may not", e);
            }
        };
        system.scheduler().scheduleWithFixedDelay(period, period, guarded, system.executionContext());
    }
}
