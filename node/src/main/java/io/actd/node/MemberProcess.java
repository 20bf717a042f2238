package io.actd.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.node.log.LogLevels;
import io.actd.node.log.Logging;
import io.actd.node.server.HostProcess;
import io.actd.node.server.NodeExit;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** A process that is one member: signals stop it, and when the member ends, the process does. */
final class MemberProcess implements HostProcess {
    private static final Logger log = LoggerFactory.getLogger(MemberProcess.class);
    private static final Config FATAL = ConfigFactory.parseMap(Map.of("pekko.jvm-exit-on-fatal-error", true));

    /** The settings from {@code -Dconfig.file} and {@code -Dpekko.…}. */
    @Override
    public Config overrides() {
        return ConfigFactory.defaultOverrides()
                .withFallback(ConfigFactory.defaultApplication())
                .withFallback(FATAL);
    }

    @Override
    public void beforeServing(Runnable stop) {
        Signals.handle(stop);
    }

    /** Says why and ends the process at once; files are not closed, as if it had crashed. */
    @Override
    public void ended(NodeExit exit, String reason) {
        log.atError()
                .addMarker(LogLevels.FATAL)
                .addKeyValue("error", reason)
                .addKeyValue("exit-status", exit.status())
                .log("ending the process");
        Logging.lastWords(System.err, Level.ERROR, reason);
        Runtime.getRuntime().halt(exit.status());
    }
}
