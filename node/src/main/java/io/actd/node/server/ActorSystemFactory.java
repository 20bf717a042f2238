package io.actd.node.server;

import com.typesafe.config.Config;
import io.actd.actors.peer.PeerConfig;
import io.actd.node.config.NodeConfig;
import io.actd.node.dispatch.ActorSystems;
import io.actd.node.flag.Url;
import io.actd.node.tls.PeerTls;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.management.javadsl.ReadinessCheckSetup;
import org.apache.pekko.remote.RemoteTransportException;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures and creates a member's actor system. Raft does not need Artery, so if Artery cannot start, the system runs
 * without Pekko Cluster.
 *
 * @param readiness the check behind Pekko Management's {@code /ready}
 */
record ActorSystemFactory(
        NodeConfig config, HostProcess host, PeerTls tls, Supplier<CompletionStage<Boolean>> readiness) {
    private static final Logger log = LoggerFactory.getLogger(ActorSystemFactory.class);

    ActorSystem<Object> create(Behavior<Object> guardian) {
        try {
            var peers = PeerConfig.of(
                    PortCheck.freeOnLoopback(),
                    ComponentSettings.arteryUrls(config),
                    config.urls().peers().stream().allMatch(Url::secure));
            return ActorSystems.create(guardian, ComponentSettings.SYSTEM_NAME, setup(peers));
        } catch (IOException | RemoteTransportException e) {
            log.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("failed to start Artery; running without Pekko Cluster");
            return ActorSystems.create(guardian, ComponentSettings.SYSTEM_NAME, setup(PeerConfig.withoutCluster()));
        }
    }

    private ActorSystemSetup setup(Config peers) {
        var classes = host.classLoader().orElseGet(ActorSystemFactory.class::getClassLoader);
        var settings = ComponentSettings.system(peers, host.overrides(), classes);
        var setup = ActorSystemSetup.create(
                BootstrapSetup.create(Optional.of(classes), Optional.of(settings), Optional.empty()));
        setup = setup.withSetup(SSLEngineProviderSetup.create(system -> tls.forArtery()));
        return config.urls().management().isEmpty()
                ? setup
                : setup.withSetup(ReadinessCheckSetup.create(system -> List.of(readiness)));
    }
}
