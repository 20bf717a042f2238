package io.actd.client;

import static java.util.Objects.requireNonNull;

import io.actd.protocol.ServerUrl;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connection settings of a client.
 *
 * @param endpoints the members' client URLs, {@code http} or {@code https}; {@code //HOST:PORT} means {@code https}
 *     with {@code tls}, else {@code http}
 * @param timeout the time limit of each call, including its retries
 * @param hedgeDelay after this time without a response, an idempotent request is also sent to another endpoint
 * @param login the credentials; null for none
 * @param tls the trusted CAs and the client certificate; null for the JDK's CAs and no certificate
 * @param namespace the prefix that is added to every key; empty for none
 * @param interceptors observe every request, in this order
 * @param tokenFile has the token that is sent instead of a login; null for none
 */
public record Settings(
        List<URI> endpoints,
        Duration timeout,
        Duration hedgeDelay,
        @Nullable Login login,
        @Nullable Tls tls,
        Bytes namespace,
        List<CallInterceptor> interceptors,
        @Nullable Path tokenFile) {
    /** Name and password of a user. */
    public record Login(String user, String password) {
        /** Hides the password. */
        @Override
        public String toString() {
            return "Login[" + user + "]";
        }
    }

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if there is no endpoint, a duration is not positive, TLS is set with only
     *     {@code http} endpoints, or there is both a login and a token file
     */
    public Settings {
        endpoints = List.copyOf(endpoints);
        interceptors = List.copyOf(interceptors);
        requireNonNull(namespace, "namespace");
        if (endpoints.isEmpty()) throw new IllegalArgumentException("no endpoint given, e.g. http://127.0.0.1:2379");
        if (timeout.compareTo(Duration.ZERO) <= 0 || hedgeDelay.compareTo(Duration.ZERO) <= 0) {
            throw new IllegalArgumentException("timeout and hedge delay must be positive");
        }
        if (login != null && tokenFile != null) {
            throw new IllegalArgumentException("both a login and a token file are given; choose one");
        }
        if (new Tls(null, null, null).equals(tls)) tls = null;
        if (tls != null && endpoints.stream().allMatch(url -> "http".equalsIgnoreCase(url.getScheme()))) {
            throw new IllegalArgumentException(
                    "certificates are given, but all endpoints begin with http://: " + endpoints);
        }
    }

    /** Creates settings without a token file. */
    public Settings(
            List<URI> endpoints,
            Duration timeout,
            Duration hedgeDelay,
            @Nullable Login login,
            @Nullable Tls tls,
            Bytes namespace,
            List<CallInterceptor> interceptors) {
        this(endpoints, timeout, hedgeDelay, login, tls, namespace, interceptors, null);
    }

    /** Creates settings without a namespace or interceptors. */
    public Settings(
            List<URI> endpoints, Duration timeout, Duration hedgeDelay, @Nullable Login login, @Nullable Tls tls) {
        this(endpoints, timeout, hedgeDelay, login, tls, Bytes.EMPTY, List.of());
    }

    /**
     * Creates settings with a timeout of five seconds and a hedge delay of one second.
     *
     * @param endpoints URLs or comma-separated lists of them; a missing scheme means {@code https} if {@link #withTls}
     *     is used, else {@code http}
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
            var url = ServerUrl.parseEndpoint(text, false);
            // Without a scheme, the settings decide later whether it uses TLS.
            if (url.port() > 0) return URI.create(text.contains("://") ? url.toString() : "//" + url.address());
        } catch (IllegalArgumentException e) {
            // reported below
        }
        throw new IllegalArgumentException("not an endpoint: " + text + "; expected e.g. http://127.0.0.1:2379");
    }

    /** Returns a copy with another timeout for each call. */
    public Settings withTimeout(Duration timeout) {
        return new Settings(endpoints, timeout, hedgeDelay, login, tls, namespace, interceptors, tokenFile);
    }

    /** Returns a copy with another delay after which an idempotent request is also sent to a second endpoint. */
    public Settings withHedgeDelay(Duration hedgeDelay) {
        return new Settings(endpoints, timeout, hedgeDelay, login, tls, namespace, interceptors, tokenFile);
    }

    /**
     * Returns a copy that authenticates as this user.
     *
     * @throws IllegalArgumentException if the settings have a token file
     */
    public Settings withLogin(String user, String password) {
        var credentials = new Login(user, password);
        return new Settings(endpoints, timeout, hedgeDelay, credentials, tls, namespace, interceptors, tokenFile);
    }

    /**
     * Returns a copy that authenticates with the token in this file, such as that of a Kubernetes service account. The
     * client reads the file again when its token is a second old, and whenever a member rejects it. While the file is
     * missing or empty, the previous token stays in use.
     *
     * @param file has only the token; {@link Store#connect} throws an {@link IllegalArgumentException} if it has none
     * @throws IllegalArgumentException if the settings have a login
     */
    public Settings withTokenFile(Path file) {
        requireNonNull(file, "file");
        return new Settings(endpoints, timeout, hedgeDelay, login, tls, namespace, interceptors, file);
    }

    /**
     * Returns a copy that uses these TLS files.
     *
     * @throws IllegalArgumentException if all endpoints begin with {@code http://}, which is never encrypted
     */
    public Settings withTls(Tls tls) {
        return new Settings(endpoints, timeout, hedgeDelay, login, tls, namespace, interceptors, tokenFile);
    }

    /**
     * Returns a copy that confines the client to the keys under {@code prefix}, like etcd's Go package
     * {@code namespace}. The prefix is added to the keys of all reads, writes, conditions, watches and recipes, and
     * removed from their results. It does not apply to the permissions of {@link AuthAdmin}.
     *
     * @param prefix used as it is, so it should end with a separator, e.g. {@code shop/}
     */
    public Settings withNamespace(String prefix) {
        return new Settings(endpoints, timeout, hedgeDelay, login, tls, Bytes.of(prefix), interceptors, tokenFile);
    }

    /** Returns a copy with one more interceptor. */
    public Settings withInterceptor(CallInterceptor interceptor) {
        var all = Stream.concat(interceptors.stream(), Stream.of(interceptor)).toList();
        return new Settings(endpoints, timeout, hedgeDelay, login, tls, namespace, all, tokenFile);
    }

    /** Returns a copy with only this endpoint. */
    Settings withEndpoint(String endpoint) {
        var only = List.of(url(endpoint));
        return new Settings(only, timeout, hedgeDelay, login, tls, namespace, interceptors, tokenFile);
    }
}
