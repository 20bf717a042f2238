package io.actd.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.actd.client.Settings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.event.Logging;

/** The stores of one actor system. Each is opened at its first use, and remains until the system terminates. */
final class StoreRegistry implements Extension {
    private static final String WRITE_PLUGIN = "write-plugin";

    private static final AbstractExtensionId<StoreRegistry> ID = new AbstractExtensionId<>() {
        @Override
        public StoreRegistry createExtension(ExtendedActorSystem system) {
            return new StoreRegistry(system);
        }
    };

    private record Location(Settings client, String prefix) {
        static Location of(ActdSettings settings) {
            return new Location(settings.client(), settings.prefix());
        }
    }

    private final ExtendedActorSystem system;
    private final ActdSettings defaults;

    // All are guarded by this.
    private final Map<Settings, StoreConnection> connections = new HashMap<>();
    private final Map<Settings, ActdSettings> firstUsers = new HashMap<>();
    private final Map<Location, ActdStore> stores = new HashMap<>();
    private final Map<String, Location> plugins = new HashMap<>();
    private final Set<String> checkedBreakers = new HashSet<>();

    private StoreRegistry(ExtendedActorSystem system) {
        this.system = system;
        var configured = ActdSettings.of(system.settings().config());
        this.defaults = ActdSetup.of(system)
                .callTimeout()
                .map(configured::withCallTimeout)
                .orElse(configured);
        firstUsers.put(defaults.client(), defaults);
    }

    static StoreRegistry get(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    synchronized ActdStore defaultStore() {
        return open(defaults);
    }

    /** See {@link ActdStore#forPlugin(ClassicActorSystemProvider, String, Config)}. */
    synchronized ActdStore forPlugin(String pluginId, Config runtimeConfig) {
        var config = runtimeConfig.withFallback(system.settings().config());
        var block = config.getConfig(pluginId);
        var inherited = block.hasPath(WRITE_PLUGIN) ? writePlugin(pluginId, block) : defaults;
        var settings = register(pluginId, inherited.forPlugin(pluginId, config));
        if (checkedBreakers.add(pluginId)) {
            CircuitBreakerCheck.problem(pluginId, config, settings.calls().timeout())
                    .ifPresent(Logging.getLogger(system, ActdStore.class)::warning);
        }
        return open(settings);
    }

    /**
     * Pekko passes a read journal only its own block, so a journal that is configured at run time is looked up there.
     */
    private ActdSettings writePlugin(String readJournalId, Config block) {
        var config = block.withFallback(system.settings().config());
        var named = block.getString(WRITE_PLUGIN);
        var journalId = named.isEmpty() ? config.getString("pekko.persistence.journal.plugin") : named;
        if (journalId.isEmpty() || !config.hasPath(journalId)) {
            throw new ConfigException.BadValue(
                    readJournalId + "." + WRITE_PLUGIN,
                    "the actor system's configuration has no journal '" + journalId + "'; if it is configured at run"
                            + " time, add: " + readJournalId + "." + journalId + " = ${" + journalId + "}");
        }
        return register(journalId, defaults.forPlugin(journalId, config));
    }

    /** Prevents that a query or a cleanup uses another store than a plugin that was configured at run time. */
    private ActdSettings register(String pluginId, ActdSettings settings) {
        var location = Location.of(settings);
        if (!plugins.computeIfAbsent(pluginId, id -> location).equals(location)) {
            throw new ConfigException.BadValue(
                    pluginId,
                    "this plugin ID is already in use with other endpoints, credentials or another prefix;"
                            + " give a plugin that is configured at run time an ID of its own");
        }
        return settings;
    }

    private ActdStore open(ActdSettings settings) {
        var first = firstUsers.computeIfAbsent(settings.client(), same -> settings);
        if (!first.calls().equals(settings.calls())) {
            throw new ConfigException.BadValue(
                    settings.clientPath(),
                    "it shares its client with " + first.clientPath()
                            + ", so both need the same call-timeout and interceptors");
        }
        var connection = connections.computeIfAbsent(settings.client(), same -> new StoreConnection(system, settings));
        return stores.computeIfAbsent(
                Location.of(settings),
                location -> new ActdStore(system, settings, connection, location.equals(Location.of(defaults))));
    }
}
