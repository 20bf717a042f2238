package io.actd.actors.peer.pekkocluster;

import com.typesafe.config.ConfigFactory;
import io.actd.testkit.Ports;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.Tcp;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

class ShutdownDeadlineTest {
    /** Artery gets into this state only by a race, so the guardian waits for a half-closed connection in its place. */
    @Test
    void terminationWaitsForASilentPeer_theConnectionIsClosed() throws Exception {
        try (var peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var config = PekkoConfig.of(new InetSocketAddress("127.0.0.1", Ports.free()), List.of(), false)
                    .withFallback(ConfigFactory.load());
            var setup = ActorSystemSetup.create(BootstrapSetup.create(config), ArteryEngines.setup(() -> null));
            var system =
                    ActorSystem.apply(waitingFor(peer.getLocalPort()), "actd", setup, DispatcherSelector.blocking());
            try (var neverClosedByThePeer = peer.accept()) {
                system.terminate();
                system.getWhenTerminated().toCompletableFuture().get(30, TimeUnit.SECONDS);
            }
        }
    }

    private static Behavior<Void> waitingFor(int port) {
        return Behaviors.setup(context -> {
            var system = context.getSystem();
            var closed = Source.single(ByteString.fromString("hello"))
                    .via(Tcp.get(system).outgoingConnection("127.0.0.1", port))
                    .runWith(Sink.ignore(), system);
            return Behaviors.receive(Void.class)
                    .onSignal(PostStop.class, signal -> {
                        closed.exceptionally(aborted -> null)
                                .toCompletableFuture()
                                .join();
                        return Behaviors.same();
                    })
                    .build();
        });
    }
}
