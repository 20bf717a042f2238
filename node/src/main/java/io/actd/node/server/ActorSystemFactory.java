package io.actd.node.server;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.dispatch.EventLoopSetup;
import io.actd.actors.peer.pekkocluster.ArteryEngines;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.actd.extensions.api.Url;
import io.actd.node.config.NodeConfig;
import io.actd.node.dispatch.ActorSystems;
import io.actd.node.tls.PeerTls;
import io.actd.protocol.ServerVersion;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.management.javadsl.ReadinessCheckSetup;

/**
 * Configures and creates a member's actor systems.
 *
 * @param readiness the check behind Pekko Management's {@code /ready}
 */
record ActorSystemFactory(
        NodeConfig config, HostProcess host, PeerTls tls, Supplier<CompletionStage<Boolean>> readiness) {
    /** The name of every member's actor system, which is part of its address. */
    static final String SYSTEM_NAME = "actd";

    private static final String DEFAULT_PEER_URL = "http://localhost:2380";

    /** Gossip needs few threads. */
    private static final Config CLUSTER_THREADS = ConfigFactory.parseMap(Map.of(
            "pekko.actor.default-dispatcher.thread-pool-executor.fixed-pool-size",
            2,
            "pekko.stream.materializer.dispatcher",
            "pekko.actor.default-dispatcher"));

    /** Returns the member's Pekko Cluster, which has not started. */
    PekkoCluster cluster() {
        var urls = arteryUrls();
        boolean onlyTls = config.urls().peers().stream().allMatch(Url::secure);
        return new PekkoCluster(
                PekkoConfig.arteryUrl(urls, onlyTls),
                url -> clusterSystem(List.of(url), onlyTls),
                !config.urls().management().isEmpty());
    }

    /**
     * Returns the URLs at which peers probably reach this process, best first. The actor system needs an address before
     * the membership is loaded, and a restart may lack {@code --initial-advertise-peer-urls}.
     */
    private List<String> arteryUrls() {
        var advertised = config.urls().advertisedPeers().stream()
                .filter(url -> !url.text().equals(DEFAULT_PEER_URL));
        var listened = config.urls().peers().stream()
                .filter(url -> !url.host().matches("[0.:]*"))
                .sorted(Comparator.comparing(url -> url.host().matches("localhost|127\\..*|::1")));
        return Stream.concat(advertised, listened).map(Url::text).toList();
    }

    private ActorSystem<?> clusterSystem(List<String> urls, boolean onlyTls) throws IOException {
        var peers = CLUSTER_THREADS
                .withFallback(
                        PekkoConfig.attributes(config.member().reconfiguration().zone(), ServerVersion.ACTD))
                .withFallback(PekkoConfig.of(PortCheck.freeOnLoopback(), urls, onlyTls));
        return create(
                Behaviors.empty(),
                tls.secret().isRequired() ? PekkoConfig.withSecret().withFallback(peers) : peers);
    }

    /** Creates the small system in which a process that has none of its own runs the {@link NodeSupervisor}. */
    static <T> ActorSystem<T> forSupervisor(Behavior<T> guardian, HostProcess host) {
        var settings = host.overrides()
                .withOnlyPath("actd")
                .withFallback(ConfigFactory.parseResources(ActorSystemFactory.class, "supervisor.conf"));
        return ActorSystems.create(guardian, SYSTEM_NAME + "-supervisor", bootstrap(settings, host));
    }

    /**
     * Creates the private actor system of a member.
     *
     * @param peers from {@link PekkoConfig}
     */
    <T> ActorSystem<T> create(Behavior<T> guardian, Config peers) {
        return ActorSystems.create(guardian, SYSTEM_NAME, setup(peers));
    }

    private static ActorSystemSetup bootstrap(Config overrides, HostProcess host) {
        var classes = host.classLoader().orElseGet(ActorSystemFactory.class::getClassLoader);
        // With a class loader other than Pekko's, every reference.conf would be parsed twice.
        var pekkosReference = ConfigFactory.defaultReference(classes);
        var settings = overrides
                .withFallback(ConfigFactory.parseResources(ActorSystemFactory.class, "actd.conf"))
                .withFallback(host.ownsSystemProperties() ? pekkosReference : SystemProperties.reference())
                .resolve();
        var isolated = SystemProperties.isolate(settings, pekkosReference);
        return ActorSystemSetup.create(
                BootstrapSetup.create(Optional.of(classes), Optional.of(isolated), Optional.empty()));
    }

    private ActorSystemSetup setup(Config peers) {
        var setup = bootstrap(host.overrides().withFallback(peers), host)
                .withSetup(new EventLoopSetup())
                .withSetup(ArteryEngines.setup(tls::forArtery));
        return config.urls().management().isEmpty()
                ? setup
                : setup.withSetup(ReadinessCheckSetup.create(system -> List.of(readiness)));
    }
}
