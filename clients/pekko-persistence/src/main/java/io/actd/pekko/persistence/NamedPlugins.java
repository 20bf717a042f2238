package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.actd.pekko.ActdStore;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Checks the plugins that a caller names by their IDs. */
final class NamedPlugins {
    private NamedPlugins() {}

    /** Returns the name of a plugin's class. Throws a {@link ConfigException} if no plugin has that ID. */
    static String classOf(Config config, String pluginId) {
        if (config.hasPath(pluginId + ".class")) return config.getString(pluginId + ".class");
        throw new ConfigException.BadValue(pluginId, "no plugin has this ID; check its spelling and the class path");
    }

    /**
     * Returns the store of a plugin. Throws a {@link ConfigException} unless the plugin has that class.
     *
     * @param config falls back to the actor system's configuration
     */
    static ActdStore storeOf(ClassicActorSystemProvider system, String pluginId, Class<?> type, Config config) {
        var found =
                classOf(config.withFallback(system.classicSystem().settings().config()), pluginId);
        if (found.equals(type.getName())) return ActdStore.forPlugin(system, pluginId, config);
        throw new ConfigException.BadValue(
                pluginId, "the plugin must be an " + type.getSimpleName() + ", not " + found);
    }
}
