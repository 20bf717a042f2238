package io.actd.api;

import com.typesafe.config.Config;
import io.actd.api.config.ApiConfig;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.scaladsl.settings.ServerSettings;
import org.apache.pekko.http.scaladsl.settings.ServerSettings$;
import scala.concurrent.duration.Duration;

/** Settings of the client port: {@code actd.api.server} over pekko-http's defaults, then {@link ApiConfig}. */
final class HttpSettings {
    /** A large heap allows more connections than the setting: one for each so many bytes. */
    private static final long HEAP_PER_CONNECTION = 512 << 10;

    private HttpSettings() {}

    static ServerSettings of(ActorSystem<?> system, ApiConfig config) {
        Config all = system.settings().config();
        // A name space of its own comes first: if two files reference.conf set
        // the same key, the class path decides which wins.
        Config merged = all.getConfig("actd.api.server")
                .atPath("pekko.http.server")
                .withFallback(all)
                .resolve();
        ServerSettings settings = ServerSettings$.MODULE$.apply(merged);
        var timeouts = settings.timeouts();
        return settings.withMaxConnections((int)
                        Math.max(settings.maxConnections(), Runtime.getRuntime().maxMemory() / HEAP_PER_CONNECTION))
                .withTimeouts(timeouts.withIdleTimeout(idleTimeout(timeouts.idleTimeout(), config.pingInterval())));
    }

    /** Pings are the only sign of life of a quiet watch. */
    private static Duration idleTimeout(Duration asked, java.time.Duration pingInterval) {
        if (pingInterval.isZero()) return Duration.Inf();
        var pinged = Duration.create(2 * pingInterval.toMillis(), TimeUnit.MILLISECONDS);
        return asked.$less(pinged) ? pinged : asked;
    }
}
