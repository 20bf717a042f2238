package io.actd.node.config;

import io.actd.extensions.api.ConfigException;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.node.flag.FlagValues;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * How to reach the discovery cluster, through which the initial members of a new cluster find each other (spec OP-49).
 *
 * @param token identifies the new cluster in the discovery cluster
 * @param client the endpoints, timeouts and credentials
 */
public record DiscoveryFlags(String token, RpcClient.Settings client) {
    static Optional<DiscoveryFlags> of(FlagValues flags) throws ConfigException {
        if (flags.text("discovery-endpoints").isEmpty()) return Optional.empty();
        var tls = new TlsOptions(
                path(flags, "discovery-cacert"),
                path(flags, "discovery-cert"),
                path(flags, "discovery-key"),
                flags.bool("discovery-insecure-skip-tls-verify"));
        boolean plain = flags.bool("discovery-insecure-transport") && tls.certificate() == null && tls.caFile() == null;
        var endpoints = new ArrayList<URI>();
        for (var endpoint : flags.list("discovery-endpoints")) {
            try {
                endpoints.add(RpcClient.endpoint(endpoint, plain));
            } catch (IllegalArgumentException e) {
                throw new ConfigException("--discovery-endpoints: " + e.getMessage());
            }
        }
        var client = new RpcClient.Settings(
                endpoints,
                tls,
                flags.duration("discovery-dial-timeout"),
                flags.duration("discovery-request-timeout"),
                flags.text("discovery-user"),
                flags.text("discovery-password"),
                "");
        return Optional.of(new DiscoveryFlags(flags.text("discovery-token"), client));
    }

    private static @Nullable Path path(FlagValues flags, String name) {
        return flags.optional(name).map(Path::of).orElse(null);
    }
}
