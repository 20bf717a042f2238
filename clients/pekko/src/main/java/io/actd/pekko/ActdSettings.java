package io.actd.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueType;
import io.actd.client.Settings;
import io.actd.client.Tls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The settings under {@code actd}, which {@code reference.conf} describes, or those of one persistence plugin.
 *
 * @param clientPath the block from which {@code client} was read
 * @param client the endpoints, credentials and TLS files, which identify a client
 */
record ActdSettings(
        String clientPath, Settings client, Calls calls, String prefix, String servicePrefix, Duration sessionTimeout) {
    /**
     * How a client makes its calls.
     *
     * @param interceptors names of classes
     */
    record Calls(Duration timeout, List<String> interceptors) {}

    static final String TLS_EXAMPLE = "{ trusted-ca = ca.crt, certificate = shop.crt, key = shop.key }";
    static final String SERVICE_PREFIX_EXAMPLE = "\"/services/\"";

    private static final String ROOT = "actd";
    private static final String ENDPOINTS_EXAMPLE = "\"http://10.0.0.1:2379,http://10.0.0.2:2379\"";
    private static final String PREFIX_EXAMPLE = "\"orders/\"";
    private static final String PLUGIN_PACKAGE = ActdSettings.class.getPackageName() + ".persistence.";
    private static final List<String> CLIENT_SETTINGS =
            List.of("endpoints", "user", "password", "token-file", "tls", "call-timeout", "interceptors");
    private static final Config NO_CREDENTIALS = ConfigFactory.parseString("""
            user = "", password = "", token-file = "", tls { trusted-ca = "", certificate = "", key = "" }
            """);

    /**
     * Reads the settings without connecting to the store.
     *
     * @param config the whole configuration of an actor system
     * @throws ConfigException if a setting is invalid; the message has its full name and an example
     */
    static ActdSettings of(Config config) {
        var client = client(ROOT, config);
        // Pekko reads this setting, but only when it creates a lease.
        read("lease.lease-operation-timeout", "3s", path -> duration(config, path, Duration.ofMillis(1)));
        return new ActdSettings(
                ROOT,
                client,
                new Calls(callTimeout(ROOT, config), interceptors(ROOT, config)),
                read("prefix", PREFIX_EXAMPLE, config::getString),
                read("service-prefix", SERVICE_PREFIX_EXAMPLE, config::getString),
                read("session-timeout", "15s", path -> duration(config, path, Duration.ofSeconds(1))));
    }

    ActdSettings withCallTimeout(Duration timeout) {
        var changed = new Calls(timeout, calls.interceptors);
        return new ActdSettings(clientPath, client, changed, prefix, servicePrefix, sessionTimeout);
    }

    /**
     * Returns these settings with the endpoints and the prefix of a persistence plugin, if it has any. A plugin with
     * its own endpoints inherits no credentials or TLS files, because they are meant for another store. It does inherit
     * the call timeout and the interceptors.
     *
     * @param config has the plugin at the path {@code id}
     */
    ActdSettings forPlugin(String id, Config config) {
        if (!isPluginClass(config.getString(id + ".class"))) {
            throw new ConfigException.BadValue(id + ".class", "it is not a persistence plugin of actd");
        }
        var block = config.getConfig(id);
        var ownPrefix = block.hasPath("prefix") ? read(id, "prefix", PREFIX_EXAMPLE, config::getString) : prefix;
        if (CLIENT_SETTINGS.stream().noneMatch(block::hasPath)) {
            return new ActdSettings(clientPath, client, calls, ownPrefix, servicePrefix, sessionTimeout);
        }
        if (!block.hasPath("endpoints")) {
            var reason = "a plugin with its own user, password, token-file, tls, call-timeout or interceptors needs it";
            throw invalid(id + ".endpoints", reason, ENDPOINTS_EXAMPLE);
        }
        var ownClient = client(id, config.withFallback(NO_CREDENTIALS.atPath(id)));
        var ownCalls = new Calls(
                block.hasPath("call-timeout") ? callTimeout(id, config) : calls.timeout,
                block.hasPath("interceptors") ? interceptors(id, config) : calls.interceptors);
        return new ActdSettings(id, ownClient, ownCalls, ownPrefix, servicePrefix, sessionTimeout);
    }

    /**
     * Reads the settings of all persistence plugins, anywhere in the configuration.
     *
     * @throws ConfigException if one of them is invalid
     */
    List<ActdSettings> forAllPlugins(Config config) {
        var plugins = new ArrayList<ActdSettings>();
        for (var entry : config.entrySet()) {
            var path = entry.getKey();
            if (path.endsWith(".class")
                    && isPluginClass(entry.getValue().unwrapped().toString())) {
                plugins.add(forPlugin(path.substring(0, path.lastIndexOf('.')), config));
            }
        }
        return plugins;
    }

    private static boolean isPluginClass(String name) {
        return name.startsWith(PLUGIN_PACKAGE);
    }

    /**
     * Throws a {@link ConfigException} if the block of a lease selects a store. Pekko does not tell the block's path.
     */
    static void checkLease(Config block) {
        for (var setting : block.root().keySet()) {
            if (CLIENT_SETTINGS.contains(setting) || setting.equals("prefix")) {
                throw new ConfigException.BadValue(
                        block.root().origin(),
                        setting,
                        "a lease cannot have this setting, because all leases use actd." + setting);
            }
        }
    }

    /**
     * Calls {@code reader} with the full name of a setting, and adds that name and the example to its errors.
     *
     * @param setting the name below {@code actd}
     */
    static <T> T read(String setting, String example, Function<String, T> reader) {
        return read(ROOT, setting, example, reader);
    }

    /** Like {@link #read(String, String, Function)}, for a setting below the path {@code block}. */
    static <T> T read(String block, String setting, String example, Function<String, T> reader) {
        var path = block + "." + setting;
        try {
            return reader.apply(path);
        } catch (IllegalArgumentException | ConfigException e) {
            throw invalid(path, String.valueOf(e.getMessage()), example);
        }
    }

    private static ConfigException invalid(String path, String reason, String example) {
        return new ConfigException.BadValue(path, reason + "; for example: " + path + " = " + example);
    }

    private static Settings client(String block, Config config) {
        var endpoints = read(block, "endpoints", ENDPOINTS_EXAMPLE, path -> endpoints(config, path));
        return withTokenFile(withLogin(withTls(endpoints, block, config), block, config), block, config);
    }

    private static Duration callTimeout(String block, Config config) {
        return read(block, "call-timeout", "5s", path -> duration(config, path, Duration.ofMillis(1)));
    }

    private static List<String> interceptors(String block, Config config) {
        return read(block, "interceptors", Interceptors.EXAMPLE, config::getStringList);
    }

    /** An environment variable is always a string, so a string may hold several endpoints. */
    private static Settings endpoints(Config config, String path) {
        return config.getValue(path).valueType() == ConfigValueType.STRING
                ? Settings.of(config.getString(path))
                : Settings.of(config.getStringList(path).toArray(String[]::new));
    }

    private static Settings withLogin(Settings client, String block, Config config) {
        var password = read(block, "password", "${?ACTD_PASSWORD}", config::getString);
        return read(block, "user", "orders", path -> {
            var user = config.getString(path);
            if (!user.isEmpty()) return client.withLogin(user, password);
            if (!password.isEmpty()) {
                throw new IllegalArgumentException("it is empty, but " + block + ".password is set");
            }
            return client;
        });
    }

    private static Settings withTokenFile(Settings client, String block, Config config) {
        return read(block, "token-file", "/var/run/actd/token", path -> {
            var name = config.getString(path);
            if (name.isEmpty()) return client;
            // The error must not repeat the value, which may be the token itself.
            var file = Path.of(name);
            if (!Files.isReadable(file) || Files.isDirectory(file)) {
                throw new IllegalArgumentException("it must be the name of a readable file");
            }
            return client.withTokenFile(file);
        });
    }

    private static Settings withTls(Settings client, String block, Config config) {
        var trustedCa = read(block, "tls.trusted-ca", "ca.crt", path -> file(config, path));
        var certificate = read(block, "tls.certificate", "shop.crt", path -> file(config, path));
        var key = read(block, "tls.key", "shop.key", path -> file(config, path));
        return read(
                block,
                "tls",
                TLS_EXAMPLE,
                path -> client.withTls(new Tls(trustedCa.orElse(null), certificate.orElse(null), key.orElse(null))));
    }

    private static Optional<Path> file(Config config, String path) {
        var name = config.getString(path);
        if (name.isEmpty()) return Optional.empty();
        // The error must not repeat the value, which may be a private key.
        if (name.contains("-----BEGIN")) {
            throw new IllegalArgumentException("it must be the name of a PEM file, not its content");
        }
        var file = Path.of(name);
        if (!Files.isReadable(file) || Files.isDirectory(file)) {
            throw new IllegalArgumentException("cannot read the file " + file.toAbsolutePath());
        }
        return Optional.of(file);
    }

    private static Duration duration(Config config, String path, Duration minimum) {
        var duration = config.getDuration(path);
        if (duration.compareTo(minimum) < 0) {
            throw new IllegalArgumentException("it must be at least " + minimum.toMillis() + " ms");
        }
        return duration;
    }
}
