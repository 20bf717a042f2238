package io.actd.actors.peer.pekkocluster;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.io.Tcp;

/**
 * Closes Artery's connections if the actor system has not terminated two seconds after it began to. {@code peer.conf}
 * loads it.
 *
 * <p>Artery in Pekko 1.7.0 waits for its outbound streams without a timeout (apache/pekko#3247). A stream may in turn
 * wait for the peer to close the connection, which a frozen or unreachable peer never does.
 */
public final class ShutdownDeadline extends AbstractExtensionId<ShutdownDeadline> implements Extension {
    /** Well above Artery's {@code shutdown-flush-timeout}. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Creates the ID of the extension. Pekko calls it by reflection. */
    public ShutdownDeadline() {}

    @Override
    public ShutdownDeadline createExtension(ExtendedActorSystem system) {
        var connections = Tcp.get(system).manager();
        CoordinatedShutdown.get(system)
                .addTask(CoordinatedShutdown.PhaseActorSystemTerminate(), "close-connections", () -> {
                    system.scheduler()
                            .scheduleOnce(
                                    TIMEOUT,
                                    connections,
                                    PoisonPill.getInstance(),
                                    system.dispatcher(),
                                    ActorRef.noSender());
                    return CompletableFuture.completedFuture(Done.getInstance());
                });
        return this;
    }
}
