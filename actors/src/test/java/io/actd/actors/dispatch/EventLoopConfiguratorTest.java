package io.actd.actors.dispatch;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.transport.EventLoops;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EventLoopConfiguratorTest {

    private static final String DISPATCHER = "actd.raft-dispatcher";

    private final EventLoopGroup group = EventLoops.create(1, "loop");
    private final EventLoopSetup setup = new EventLoopSetup();
    private final ActorSystem<Void> system = ActorSystem.create(
            Behaviors.empty(),
            "test",
            setup.and(BootstrapSetup.create(ConfigFactory.parseString("pekko.jvm-exit-on-fatal-error = off")
                    .withFallback(ConfigFactory.load()))));
    private ActorRef<Runnable> actor;

    @BeforeEach
    void start() {
        setup.assign(DISPATCHER, () -> new EventLoop(group, group.next()::inEventLoop));
        var runner = Behaviors.<Runnable>receiveMessage(task -> {
            task.run();
            return Behaviors.same();
        });
        actor = system.systemActorOf(runner, "runner", DispatcherSelector.fromConfig(DISPATCHER));
    }

    @AfterEach
    void stop() {
        system.terminate();
        stopLoop();
    }

    private void stopLoop() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private boolean actorRunsOnLoop() throws Exception {
        return CompletableFuture.supplyAsync(group.next()::inEventLoop, actor::tell)
                .get(1, TimeUnit.MINUTES);
    }

    private void awaitTermination() throws Exception {
        system.getWhenTerminated().toCompletableFuture().get(1, TimeUnit.MINUTES);
    }

    @Test
    void loopStops_actorContinuesOnThePool() throws Exception {
        assertTrue(actorRunsOnLoop());
        stopLoop();
        assertFalse(actorRunsOnLoop());
        system.terminate();
        awaitTermination();
    }

    @Test
    void fatalErrorOnTheLoop_terminatesTheSystemButNotTheLoop() throws Exception {
        assertTrue(actorRunsOnLoop());
        actor.tell(() -> {
            throw new InternalError("injected");
        });
        awaitTermination();
        assertFalse(group.isShuttingDown());
    }
}
