package io.actd.node.config;

import io.actd.node.flag.FlagValues;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The running cluster through which the founders of a new cluster find each other, and how to reach it (spec OP-49).
 *
 * @param token names the new cluster in the running one
 * @param endpoints of a running cluster, {@code host:port} with or without a scheme
 * @param secure speak TLS also to endpoints without a scheme
 * @param anyCertificate do not look at the server's certificate
 * @param certificate of this client, with {@code key}
 * @param authority whose certificates are trusted; empty: those the JDK trusts
 * @param user empty: log in as no user
 */
public record DiscoveryFlags(
        String token,
        List<String> endpoints,
        Duration dialTimeout,
        Duration requestTimeout,
        Duration keepaliveTime,
        Duration keepaliveTimeout,
        boolean secure,
        boolean anyCertificate,
        Optional<File> certificate,
        Optional<File> key,
        Optional<File> authority,
        Optional<String> user,
        String password) {
    static Optional<DiscoveryFlags> of(FlagValues settings) {
        if (settings.text("discovery-endpoints").isEmpty()) return Optional.empty();
        var certificate = settings.optional("discovery-cert").map(File::new);
        var authority = settings.optional("discovery-cacert").map(File::new);
        return Optional.of(new DiscoveryFlags(
                settings.text("discovery-token"),
                settings.list("discovery-endpoints"),
                settings.duration("discovery-dial-timeout"),
                settings.duration("discovery-request-timeout"),
                settings.duration("discovery-keepalive-time"),
                settings.duration("discovery-keepalive-timeout"),
                !settings.bool("discovery-insecure-transport") || certificate.isPresent() || authority.isPresent(),
                settings.bool("discovery-insecure-skip-tls-verify"),
                certificate,
                settings.optional("discovery-key").map(File::new),
                authority,
                settings.optional("discovery-user"),
                settings.text("discovery-password")));
    }
}
