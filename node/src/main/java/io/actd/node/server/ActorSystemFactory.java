package io.actd.node.server;

import com.typesafe.config.Config;
import io.actd.actors.peer.PeerConfig;
import io.actd.node.config.NodeConfig;
import io.actd.node.dispatch.ActorSystems;
import io.actd.node.tls.PeerTls;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.management.javadsl.ReadinessCheckSetup;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;

/**
 * Configures and creates a member's actor systems.
 *
 * @param readiness the check behind Pekko Management's {@code /ready}
 */
record ActorSystemFactory(
        NodeConfig config, HostProcess host, PeerTls tls, Supplier<CompletionStage<Boolean>> readiness) {
    /** @param peers from {@link PeerConfig} */
    <T> ActorSystem<T> create(Behavior<T> guardian, Config peers) {
        return ActorSystems.create(guardian, ComponentSettings.SYSTEM_NAME, setup(peers));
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
