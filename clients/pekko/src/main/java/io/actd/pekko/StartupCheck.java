package io.actd.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.util.List;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * Fails the start of an actor system that could not use the store.
 *
 * <ul>
 *   <li>An unsupported version of Pekko causes an {@link IllegalStateException}. Otherwise a linkage error would stop
 *       the application later.
 *   <li>An invalid setting causes a {@link ConfigException}. Otherwise it would be noticed only when the first plugin
 *       needs the store, and would fail only the actor of that plugin.
 * </ul>
 */
public final class StartupCheck extends AbstractExtensionId<Extension> {
    private static final String SET_BY_EMBEDDED_CONF = "pekko.coordinated-shutdown.phases.actd-stop-member.depends-on";

    /** Called by Pekko, for {@code pekko.library-extensions}. */
    public StartupCheck() {}

    @Override
    public Extension createExtension(ExtendedActorSystem system) {
        VersionCheck.requireSupported(system);
        var config = system.settings().config();
        for (var path : List.of("pekko.persistence.journal.plugin", "pekko.persistence.snapshot-store.plugin")) {
            if (config.hasPath(path) && config.getString(path).startsWith("actd.")) {
                VersionCheck.requirePluginSupported(system, config.getString(path));
            }
        }
        var defaults = ActdSettings.of(config);
        Interceptors.constructors(system, defaults);
        for (var plugin : defaults.forAllPlugins(config)) Interceptors.constructors(system, plugin);
        if (config.hasPath("actd.embedded")) requireEmbeddedConf(config);
        // The guide of Cluster Bootstrap assigns this list, which would leave a node without its member.
        if (config.hasPath(SET_BY_EMBEDDED_CONF)
                && !config.getStringList("pekko.extensions").contains("io.actd.pekko.embedded.EmbeddedStore")) {
            throw new ConfigException.BadValue(
                    "pekko.extensions",
                    "it has lost the entry of actd-embedded.conf; add your extensions with += instead of =");
        }
        return new Extension() {};
    }

    /**
     * Called for an application that uses the embedded store.
     *
     * @throws ConfigException unless the configuration includes {@code actd-embedded.conf}
     */
    public static void requireEmbeddedConf(Config config) {
        if (config.hasPath(SET_BY_EMBEDDED_CONF)) return;
        throw new ConfigException.Generic(
                "the embedded store needs the dependency actd-pekko-embedded, and this as the first line of"
                        + " application.conf: include required(classpath(\"actd-embedded.conf\")). A plain include is skipped"
                        + " if -Dconfig.file names a file without a directory. To use another store, remove the"
                        + " settings under actd.embedded");
    }
}
