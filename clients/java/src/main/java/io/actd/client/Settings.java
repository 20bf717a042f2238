package io.actd.client;

import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How to reach a store.
 *
 * @param endpoints client URLs of its members, {@code http} or {@code https}; {@code //HOST:PORT} means {@code https} with
 *     {@code tls}, else {@code http}
 * @param timeout within which each call ends, whatever happens
 * @param patience after this time without an answer, a call also asks another endpoint, if doing it twice does no harm
 * @param login name and password; null for none
 * @param tls trusted authorities and the client's certificate; null for the JDK's authorities and no certificate
 */
public record Settings(
        List<URI> endpoints,
        Duration timeout,
        Duration patience,
        @Nullable Login login,
        @Nullable Tls tls) {
    private static final int LAST_PORT = 65_535;

    /** Name and password of a user. */
    public record Login(String user, String password) {
        /** Hides the password. */
        @Override
        public String toString() {
            return "Login[" + user + "]";
        }
    }

    /** Checks that there is an endpoint, and time to ask it. */
    public Settings {
        endpoints = List.copyOf(endpoints);
        if (endpoints.isEmpty()) throw new IllegalArgumentException("no endpoint given, e.g. http://127.0.0.1:2379");
        if (!timeout.isPositive() || !patience.isPositive())
            throw new IllegalArgumentException("time-out and patience must be positive");
        if (new Tls(null, null, null).equals(tls)) tls = null;
        if (tls != null && endpoints.stream().allMatch(url -> "http".equalsIgnoreCase(url.getScheme())))
            throw new IllegalArgumentException(
                    "certificates are given, but all endpoints begin with http://: " + endpoints);
    }

    /**
     * Settings with a time-out of five seconds and a patience of one second.
     *
     * @param endpoints each one URL or several with commas between them; without a scheme, {@code https}
     *     is meant if {@link #withTls} is used, else {@code http}
     */
    public static Settings of(String... endpoints) {
        var urls = Arrays.stream(endpoints)
                .flatMap(some -> Arrays.stream(some.split(",", -1)))
                .map(String::strip)
                .filter(url -> !url.isEmpty())
                .map(Settings::url)
                .toList();
        return new Settings(urls, Duration.ofSeconds(5), Duration.ofSeconds(1), null, null);
    }

    private static URI url(String text) {
        try {
            var url = URI.create(text.contains("://") ? text : "//" + text);
            // For URI, a name with an underscore is no host.
            var checked = URI.create(url.toString().replace('_', 'x'));
            boolean known = url.getScheme() == null
                    || List.of("http", "https").contains(url.getScheme().toLowerCase(Locale.ROOT));
            if (known && checked.getHost() != null && checked.getPort() > 0 && checked.getPort() <= LAST_PORT)
                return url;
        } catch (IllegalArgumentException e) {
            // said below
        }
        throw new IllegalArgumentException("not an endpoint: " + text + "; expected e.g. http://127.0.0.1:2379");
    }

    /** With another time-out for each call. */
    public Settings withTimeout(Duration timeout) {
        return new Settings(endpoints, timeout, patience, login, tls);
    }

    /** With another time after which a second endpoint is asked. */
    public Settings withPatience(Duration patience) {
        return new Settings(endpoints, timeout, patience, login, tls);
    }

    /** As that user. */
    public Settings withLogin(String user, String password) {
        return new Settings(endpoints, timeout, patience, new Login(user, password), tls);
    }

    /**
     * With those certificates.
     *
     * @throws IllegalArgumentException if all endpoints begin with {@code http://}, which is never encrypted
     */
    public Settings withTls(Tls tls) {
        return new Settings(endpoints, timeout, patience, login, tls);
    }
}
