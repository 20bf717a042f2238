package io.actd.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigValueType;
import io.actd.client.Settings;
import io.actd.client.Tls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** The settings under {@code actd}, which {@code reference.conf} describes. */
record ActdSettings(Settings client, String prefix, String servicePrefix, Duration sessionTimeout) {
    static final String TLS_EXAMPLE = "{ trusted-ca = ca.crt, certificate = shop.crt, key = shop.key }";
    static final String SERVICE_PREFIX_EXAMPLE = "\"/services/\"";

    /**
     * Reads the settings without connecting to the store.
     *
     * @param config the whole configuration of an actor system
     * @throws ConfigException if a setting is invalid; the message has its full name and an example
     */
    static ActdSettings of(Config config) {
        var endpoints =
                read("endpoints", "\"http://10.0.0.1:2379,http://10.0.0.2:2379\"", path -> endpoints(config, path));
        var client = withLogin(withTls(endpoints, config), config);
        // Pekko reads this setting, but only when it creates a lease.
        read("lease.lease-operation-timeout", "3s", path -> duration(config, path, Duration.ofMillis(1)));
        return new ActdSettings(
                client,
                read("prefix", "\"orders/\"", config::getString),
                read("service-prefix", SERVICE_PREFIX_EXAMPLE, config::getString),
                read("session-timeout", "15s", path -> duration(config, path, Duration.ofSeconds(1))));
    }

    /**
     * Calls {@code reader} with the full name of a setting, and adds that name and the example to its errors.
     *
     * @param setting the name below {@code actd}
     */
    static <T> T read(String setting, String example, Function<String, T> reader) {
        var path = "actd." + setting;
        try {
            return reader.apply(path);
        } catch (IllegalArgumentException | ConfigException e) {
            throw new ConfigException.BadValue(path, e.getMessage() + "; for example: " + path + " = " + example);
        }
    }

    /** An environment variable is always a string, so a string may hold several endpoints. */
    private static Settings endpoints(Config config, String path) {
        return config.getValue(path).valueType() == ConfigValueType.STRING
                ? Settings.of(config.getString(path))
                : Settings.of(config.getStringList(path).toArray(String[]::new));
    }

    private static Settings withLogin(Settings client, Config config) {
        var password = read("password", "${?ACTD_PASSWORD}", config::getString);
        return read("user", "orders", path -> {
            var user = config.getString(path);
            if (!user.isEmpty()) return client.withLogin(user, password);
            if (!password.isEmpty()) throw new IllegalArgumentException("it is empty, but actd.password is set");
            return client;
        });
    }

    private static Settings withTls(Settings client, Config config) {
        var trustedCa = read("tls.trusted-ca", "ca.crt", path -> file(config, path));
        var certificate = read("tls.certificate", "shop.crt", path -> file(config, path));
        var key = read("tls.key", "shop.key", path -> file(config, path));
        return read(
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
