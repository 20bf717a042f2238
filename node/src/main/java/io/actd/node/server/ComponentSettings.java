package io.actd.node.server;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.PeerConfig;
import io.actd.extensions.Url;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiExtensions;
import io.actd.node.config.NodeConfig;
import io.actd.node.config.Version;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Derives the configurations of the actor system, the member and the API from a {@link NodeConfig}. */
final class ComponentSettings {
    /** The name of every member's actor system, which is part of its address. */
    static final String SYSTEM_NAME = "actd";

    private static final String DEFAULT_PEER_URL = "http://localhost:2380";

    private ComponentSettings() {}

    /**
     * Returns the Pekko configuration.
     *
     * @param peers from {@link PeerConfig}
     * @param overrides from the host process
     * @param classes the class loader that Pekko uses; with a different one, every reference.conf would be parsed twice
     */
    static Config system(Config peers, Config overrides, ClassLoader classes) {
        return overrides
                .withFallback(peers)
                .withFallback(ConfigFactory.parseResources(ComponentSettings.class, "actd.conf"))
                .withFallback(ConfigFactory.defaultReference(classes))
                .resolve();
    }

    /**
     * Returns the URLs at which peers probably reach this process, best first. The actor system needs an address before
     * the membership is loaded, and a restart may lack {@code --initial-advertise-peer-urls}.
     */
    static List<String> arteryUrls(NodeConfig config) {
        var advertised = config.urls().advertisedPeers().stream()
                .filter(url -> !url.text().equals(DEFAULT_PEER_URL));
        var listened = config.urls().peers().stream()
                .filter(url -> !url.host().matches("[0.:]*"))
                .sorted(Comparator.comparing(url -> url.host().matches("localhost|127\\..*|::1")));
        return Stream.concat(advertised, listened).map(Url::text).toList();
    }

    static ApiConfig api(NodeConfig config, Security security, ApiExtensions extensions) {
        return new ApiConfig(
                Version.ETCD,
                config.member().electionTimeout(),
                config.api().requests(),
                config.api().connections(),
                config.api().httpAccess(),
                config.api().features(),
                security.auth(),
                extensions);
    }
}
