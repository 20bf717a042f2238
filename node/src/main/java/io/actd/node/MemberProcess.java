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

/** The standalone server process: signals stop the member, and the process exits if the member fails or is removed. */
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

    /** Logs the reason and halts the JVM without closing files, as in a crash. */
    @Override
    public void onExit(NodeExit exit, String reason) {
        log.atError()
                .addMarker(LogLevels.FATAL)
                .addKeyValue("error", reason)
                .addKeyValue("exit-status", exit.status())
                .log("exiting the process");
        Logging.printExitReason(System.err, Level.ERROR, reason);
        Logging.close();
        Runtime.getRuntime().halt(exit.status());
    }
}
