package io.actd.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.node.log.LogLevels;
import io.actd.node.log.Logging;
import io.actd.node.server.HostProcess;
import io.actd.node.server.NodeExit;
import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Map;
import java.util.Optional;
import java.util.jar.JarFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** The standalone server process: signals stop the member, and the process exits if the member fails or is removed. */
final class MemberProcess implements HostProcess {
    private static final Logger log = LoggerFactory.getLogger(MemberProcess.class);
    private static final Config FATAL = ConfigFactory.parseMap(Map.of("pekko.jvm-exit-on-fatal-error", true));

    /**
     * Hides the jars' manifests. Pekko would read them all, and verify signed jars, to compare the versions of its
     * modules, which the build has fixed.
     */
    private static final ClassLoader WITHOUT_MANIFESTS = new ClassLoader(MemberProcess.class.getClassLoader()) {
        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return name.equals(JarFile.MANIFEST_NAME) ? Collections.emptyEnumeration() : super.getResources(name);
        }
    };

    @Override
    public Optional<ClassLoader> classLoader() {
        return Optional.of(WITHOUT_MANIFESTS);
    }

    /** Returns the settings from {@code -Dconfig.file} and {@code -Dpekko.…}. */
    @Override
    public Config overrides() {
        return ConfigFactory.defaultOverrides()
                .withFallback(ConfigFactory.defaultApplication())
                .withFallback(FATAL);
    }

    @Override
    public boolean ownsSystemProperties() {
        return true;
    }

    @Override
    public void beforeServing(Runnable stop) {
        Signals.handle(stop);
    }

    /** Logs the reason and halts the JVM without closing files, as in a crash. */
    @Override
    public void onExit(NodeExit exit, String reason) {
        int status = exit == NodeExit.REMOVED ? 0 : 1;
        log.atError()
                .addMarker(LogLevels.FATAL)
                .addKeyValue("error", reason)
                .addKeyValue("exit-status", status)
                .log("exiting the process");
        Logging.printExitReason(System.err, Level.ERROR, reason);
        Logging.close();
        Runtime.getRuntime().halt(status);
    }
}
