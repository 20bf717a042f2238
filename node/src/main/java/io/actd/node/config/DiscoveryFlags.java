package io.actd.node.config;

import io.actd.node.flag.FlagValues;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How to reach the discovery cluster, through which the initial members of a new cluster find each other (spec OP-49).
 *
 * @param token identifies the new cluster in the discovery cluster
 * @param endpoints {@code host:port}, with or without a scheme
 * @param user empty: do not authenticate
 */
public record DiscoveryFlags(
        String token, List<String> endpoints, Timeouts timeouts, Tls tls, Optional<String> user, String password) {
    /** The timeouts for connecting, for requests, and for pings on an idle connection. */
    public record Timeouts(Duration dial, Duration request, Duration keepaliveTime, Duration keepaliveTimeout) {}

    /**
     * The TLS settings of the connection.
     *
     * @param byDefault whether endpoints without a scheme use TLS
     * @param skipVerify whether any server certificate is accepted
     * @param certificate the client certificate, used together with {@code key}
     * @param caFile the trusted CAs; empty for the JVM's trust store
     */
    public record Tls(
            boolean byDefault,
            boolean skipVerify,
            Optional<File> certificate,
            Optional<File> key,
            Optional<File> caFile) {}

    static Optional<DiscoveryFlags> of(FlagValues settings) {
        if (settings.text("discovery-endpoints").isEmpty()) return Optional.empty();
        var certificate = settings.optional("discovery-cert").map(File::new);
        var caFile = settings.optional("discovery-cacert").map(File::new);
        return Optional.of(new DiscoveryFlags(
                settings.text("discovery-token"),
                settings.list("discovery-endpoints"),
                new Timeouts(
                        settings.duration("discovery-dial-timeout"),
                        settings.duration("discovery-request-timeout"),
                        settings.duration("discovery-keepalive-time"),
                        settings.duration("discovery-keepalive-timeout")),
                new Tls(
                        !settings.bool("discovery-insecure-transport") || certificate.isPresent() || caFile.isPresent(),
                        settings.bool("discovery-insecure-skip-tls-verify"),
                        certificate,
                        settings.optional("discovery-key").map(File::new),
                        caFile),
                settings.optional("discovery-user"),
                settings.text("discovery-password")));
    }
}
