package io.actd.actors.peer.pekkocluster;

import io.actd.actors.peer.PeerUrl;
import io.actd.actors.supervision.Supervision;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor system with Artery and Pekko Cluster (ADR 4). A system can join a cluster only once. It therefore belongs
 * to an actor, which fails when the system has terminated, and creates the next one when it is restarted. Thread-safe.
 */
public final class PekkoCluster implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(PekkoCluster.class);
    private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(10);

    /** An instance that never creates an actor system. */
    public static final PekkoCluster NONE = new PekkoCluster("", null, false);

    /** Terminates and replaces this system, if it is the current one. */
    record Discard(ActorSystem<?> system, String reason) implements DeadLetterSuppression {}

    /** Creates an actor system with the settings of {@link PekkoConfig#of}. It may block. */
    public interface Factory {
        /**
         * Returns a system whose address is this peer URL. The URL is empty if other members cannot reach the system.
         *
         * @throws IOException if there is no free port for Artery
         */
        ActorSystem<?> create(String url) throws IOException;
    }

    /** The peer URL at which other members reach the first system; empty if they cannot. */
    public final String arteryUrl;

    private final @Nullable Factory factory;
    private final boolean startsAlone;
    private volatile String nextUrl;
    private volatile @Nullable ActorSystem<?> current;
    private volatile @Nullable String failure;
    private volatile CompletableFuture<Done> terminated = CompletableFuture.completedFuture(Done.getInstance());

    /**
     * Creates the owner of the systems. The {@link ReachabilityMonitor} starts the first one when it is needed.
     *
     * @param arteryUrl where other members reach the first system; empty if they cannot
     * @param factory null for {@link #NONE}
     * @param startsAlone whether it runs even while the member has no peer or no leader
     */
    public PekkoCluster(String arteryUrl, @Nullable Factory factory, boolean startsAlone) {
        this.arteryUrl = arteryUrl;
        this.nextUrl = arteryUrl;
        this.factory = factory;
        this.startsAlone = startsAlone;
    }

    /** Gives the next system the URL that follows the current one in this list. */
    void rotate(List<PeerUrl> urls) {
        var texts = urls.stream().map(PeerUrl::toString).toList();
        if (!texts.isEmpty()) nextUrl = texts.get((texts.indexOf(nextUrl) + 1) % texts.size());
    }

    /**
     * Returns whether to start the system. Only a leader forms a Pekko cluster. Until there is one, the system would
     * only take CPU time from the start of the member.
     */
    boolean isNeeded(int members, boolean hasLeader) {
        return factory != null && (startsAlone || (members > 1 && hasLeader));
    }

    /** Returns the running system; empty before the first one, and between two. */
    public Optional<ActorSystem<?>> current() {
        return Optional.ofNullable(current);
    }

    /** Returns why the last system could not start; empty if it has started, or if none was needed yet. */
    public Optional<String> failure() {
        return Optional.ofNullable(failure);
    }

    /** Records and logs that a system could not start. */
    void onStartFailed(Throwable cause) {
        failure = cause.toString();
        log.atError()
                .addKeyValue("error", failure)
                .log("Pekko Cluster cannot start; Raft is not affected, but this member takes no part in the gossip");
    }

    /** Returns the supervised actor, which blocks. It tells the monitor whenever {@link #current} has changed. */
    @SuppressWarnings("ReferenceEquality")
    Behavior<Discard> behavior(ActorRef<ReachabilityMonitor.Command> monitor) {
        Behavior<Discard> owner = Behaviors.setup(context -> {
            var system = createSystem();
            current = system;
            monitor.tell(new ReachabilityMonitor.SystemChanged());
            context.pipeToSelf(system.getWhenTerminated(), (done, failure) -> new Discard(system, "it has terminated"));
            return Behaviors.receive(Discard.class)
                    .onMessage(Discard.class, discard -> discard.system() == system, PekkoCluster::fail)
                    .onAnyMessage(late -> Behaviors.same())
                    .onSignal(PreRestart.class, signal -> terminate(system, monitor))
                    .onSignal(PostStop.class, signal -> terminate(system, monitor))
                    .build();
        });
        return Behaviors.setup(context -> Behaviors.supervise(owner)
                .onFailure(
                        Exception.class,
                        Supervision.strategy(context.getSystem(), "slow-restart")
                                .withLoggingEnabled(false)));
    }

    private ActorSystem<?> createSystem() {
        close();
        try {
            var system = Objects.requireNonNull(factory).create(nextUrl);
            failure = null;
            return system;
        } catch (Exception | LinkageError e) { // Pekko would treat a LinkageError as fatal for the member
            onStartFailed(e);
            throw new IllegalStateException(e);
        }
    }

    private static Behavior<Discard> fail(Discard discard) {
        log.atInfo().addKeyValue("reason", discard.reason()).log("recreating the actor system of Pekko Cluster");
        throw new IllegalStateException(discard.reason());
    }

    private Behavior<Discard> terminate(ActorSystem<?> system, ActorRef<ReachabilityMonitor.Command> monitor) {
        current = null;
        monitor.tell(new ReachabilityMonitor.SystemChanged());
        system.terminate();
        var done = new CompletableFuture<Done>();
        system.getWhenTerminated().thenAccept(done::complete);
        terminated = done.completeOnTimeout(Done.getInstance(), TERMINATION_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        return Behaviors.same();
    }

    /** Blocks until the last system has terminated. Call it after the actor has stopped. */
    @Override
    public void close() {
        terminated.join();
    }
}
