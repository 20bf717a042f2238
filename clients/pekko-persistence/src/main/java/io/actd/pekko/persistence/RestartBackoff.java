package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import java.time.Duration;
import org.apache.pekko.actor.typed.BackoffSupervisorStrategy;
import org.apache.pekko.actor.typed.SupervisorStrategy;

/**
 * The delays before a projection restarts.
 *
 * @param maxRestarts {@link #UNLIMITED}, or the number of restarts after which the projection gives up
 */
record RestartBackoff(Duration min, Duration max, double randomFactor, int maxRestarts) {
    static final int UNLIMITED = -1;

    static RestartBackoff of(Config root) {
        var config = root.getConfig("pekko.projection.restart-backoff");
        return new RestartBackoff(
                config.getDuration("min-backoff"),
                config.getDuration("max-backoff"),
                config.getDouble("random-factor"),
                config.getInt("max-restarts"));
    }

    BackoffSupervisorStrategy strategy() {
        return SupervisorStrategy.restartWithBackoff(min, max, randomFactor).withMaxRestarts(maxRestarts);
    }
}
