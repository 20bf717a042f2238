package io.actd.node.server;

import com.google.common.base.Suppliers;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the system properties of an application out of the actor systems of the member that it embeds.
 *
 * <p>Leaving them out of the configuration is not enough. Pekko falls back to {@link ConfigFactory#defaultReference},
 * which has all system properties. It also refuses a configuration that lacks one of that reference's paths below
 * {@code pekko}, or that has a list where a property such as {@code pekko.cluster.seed-nodes.0} has made an object.
 * {@link #isolate} therefore gives each such path a value without effect, and rules out the fallback.
 */
final class SystemProperties {
    /** The properties below this path are meant for the member, and lose the prefix. */
    private static final String MEMBER_PREFIX = "actd.member";

    /** The origin of the values that stand in for a property. An error about such a value begins with it. */
    private static final String ORIGIN = "the member cannot ignore this system property; move it to application.conf";

    private static final ConfigValue NULL = ConfigValueFactory.fromAnyRef(null, ORIGIN);

    /** The values without effect for the paths at which Pekko reads all keys, and fails on null. */
    private static final Map<String, Object> NEUTRAL_VALUES = Map.of(
            "pekko.(library-)?extensions.\\d+", "org.apache.pekko.stream.SystemMaterializer$",
            "pekko.actor.serialization-bindings.*", "none",
            // An address without a host is that of the system itself, which declines until it has joined.
            "pekko.cluster.seed-nodes.\\d+", "pekko://" + ActorSystemFactory.SYSTEM_NAME,
            "pekko.cluster.roles.\\d+", "member",
            "pekko.coordinated-shutdown.phases.*.(enabled|recover)", true,
            "pekko.coordinated-shutdown.phases.*.timeout", "5s",
            "pekko.coordinated-shutdown.phases.*.depends-on.\\d+", "unused",
            "pekko.persistence.journal.auto-start-journals.\\d+", "pekko.persistence.journal.inmem",
            "pekko.persistence.snapshot-store.auto-start-snapshot-stores.\\d+", "pekko.persistence.no-snapshot-store",
            "pekko.remote.artery.large-message-destinations.\\d+", "/unused");

    /** These keep their values. No two serializers may be alike, and one without a binding is never used. */
    private static final String SERIALIZERS = "pekko.actor.serializers.";

    private static final Supplier<Config> REFERENCE = Suppliers.memoize(SystemProperties::loadReference);

    private SystemProperties() {}

    /** Returns the settings that the properties {@code actd.member.*} give the member. */
    static Config forMember() {
        var all = ConfigFactory.systemProperties();
        return all.hasPath(MEMBER_PREFIX) ? all.getConfig(MEMBER_PREFIX) : ConfigFactory.empty();
    }

    /** Returns the merged {@code reference.conf} files, without the properties below {@code pekko} and {@code actd}. */
    static Config reference() {
        return REFERENCE.get();
    }

    private static Config loadReference() {
        // The file of any library may refer to a property such as user.home.
        var others = ConfigFactory.systemProperties().withoutPath("pekko").withoutPath("actd");
        return ConfigFactory.defaultReferenceUnresolved(SystemProperties.class.getClassLoader())
                .withFallback(others)
                .resolve();
    }

    /**
     * Returns settings with the same effect, which Pekko accepts and to which it adds nothing.
     *
     * @param settings resolved, and complete
     * @param pekkosReference what {@link ConfigFactory#defaultReference} returns for the system's class loader
     */
    static Config isolate(Config settings, Config pekkosReference) {
        var pekko = cover("pekko", pekkosReference.getObject("pekko"), settings.getObject("pekko"));
        // Objects do not merge across a value that is no object, so all later fallbacks are ignored.
        return settings.withValue("pekko", pekko).withFallback(NULL);
    }

    /** Returns a value with the effect of {@code own} that has all paths of {@code required}. */
    private static ConfigValue cover(String path, ConfigValue required, @Nullable ConfigValue own) {
        if (!(required instanceof ConfigObject keys)) return own != null ? own : neutralValue(path, required);
        return switch (own) {
            case null -> neutralObject(path, keys);
            case ConfigObject object -> coverObject(path, keys, object);
            case ConfigList list -> list.isEmpty() ? neutralObject(path, keys) : asObject(list, keys);
            default -> own;
        };
    }

    @SuppressWarnings("ReferenceEquality")
    private static ConfigObject coverObject(String path, ConfigObject required, ConfigObject own) {
        var result = own;
        for (var key : required.keySet()) {
            var value = cover(path + "." + key, required.get(key), own.get(key));
            if (value != own.get(key)) result = result.withValue(key, value);
        }
        return result;
    }

    /** Returns a list as an object with numeric keys. It repeats its last element for the further required ones. */
    private static ConfigObject asObject(ConfigList list, ConfigObject required) {
        var elements = new HashMap<String, ConfigValue>();
        for (var key : required.keySet()) elements.put(key, list.getLast());
        for (int i = 0; i < list.size(); i++) elements.put(String.valueOf(i), list.get(i));
        return ConfigValueFactory.fromMap(elements);
    }

    /** Pekko takes null for an absent setting, and accepts it in place of a whole object. */
    private static ConfigValue neutralObject(String path, ConfigObject required) {
        var object = coverObject(path, required, ConfigValueFactory.fromMap(Map.of()));
        return !object.isEmpty() && object.values().stream().allMatch(NULL::equals) ? NULL : object;
    }

    private static ConfigValue neutralValue(String path, ConfigValue required) {
        if (path.startsWith(SERIALIZERS)) return required;
        return NEUTRAL_VALUES.entrySet().stream()
                .filter(entry -> path.matches(entry.getKey()))
                .findAny()
                .map(entry -> ConfigValueFactory.fromAnyRef(entry.getValue(), ORIGIN))
                .orElse(NULL);
    }
}
