package io.actd.actors.peer;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an actor system with Artery and Pekko Cluster running (ADR 4). A system can join a cluster only once, so one that is
 * discarded, terminates or fails to start is replaced, with exponential backoff. Thread-safe; only {@link #close} blocks.
 */
public final class PekkoCluster implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(PekkoCluster.class);
    private static final long MIN_BACKOFF_MILLIS = 250;
    private static final long MAX_BACKOFF_MILLIS = 30_000;
    private static final Duration RESET_BACKOFF_AFTER = Duration.ofMinutes(1);
    private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(10);

    /** Never starts. */
    public static final PekkoCluster NONE = new PekkoCluster("", null, Clock.system());

    private final String arteryUrl;
    private final @Nullable Callable<ActorSystem<?>> factory;
    private final Clock clock;
    private final CountDownLatch closed = new CountDownLatch(1);

    // Guarded by this.
    private @Nullable CompletableFuture<Void> stopped;
    private @Nullable ActorSystem<?> current;
    private Runnable onChange = () -> {};

    /**
     * Creates no system or thread until {@link #start}.
     *
     * @param arteryUrl where other members reach the system; empty if they cannot
     * @param factory creates a system with the settings of {@link PeerConfig#of}, and may block; null for {@link #NONE}
     */
    public PekkoCluster(String arteryUrl, @Nullable Callable<ActorSystem<?>> factory, Clock clock) {
        this.arteryUrl = arteryUrl;
        this.factory = factory;
        this.clock = clock;
    }

    String arteryUrl() {
        return arteryUrl;
    }

    /** Begins to create the first system. Idempotent. */
    public synchronized void start() {
        var systems = factory;
        if (systems == null || stopped != null || closed.getCount() == 0) return;
        stopped = CompletableFuture.runAsync(
                () -> supervise(systems),
                Thread.ofPlatform().name("actd-pekko-cluster").daemon()::start);
    }

    /** Returns the running system; empty before the first one, and between two. */
    public synchronized Optional<ActorSystem<?>> current() {
        return Optional.ofNullable(current);
    }

    /** Runs the action, which must not block, now and whenever {@link #current} has changed. Replaces the previous action. */
    synchronized void subscribe(Runnable action) {
        if (factory != null) onChange = action;
        action.run();
    }

    /** Terminates and replaces this system, if it is the current one. */
    synchronized void discard(ActorSystem<?> system, String reason) {
        if (system != current) return;
        log.atInfo().addKeyValue("reason", reason).log("recreating the actor system of Pekko Cluster");
        setCurrent(null);
    }

    private synchronized void setCurrent(@Nullable ActorSystem<?> system) {
        current = system;
        onChange.run();
        notifyAll();
    }

    private void supervise(Callable<ActorSystem<?>> systems) {
        long backoffMillis = 0;
        while (!Uninterruptibles.awaitUninterruptibly(closed, backoffMillis, TimeUnit.MILLISECONDS)) {
            long startNanos = clock.nanoTime();
            try {
                run(systems.call());
            } catch (Exception | LinkageError e) {
                log.atWarn()
                        .addKeyValue("error", e.toString())
                        .log("the actor system of Pekko Cluster has failed; Raft is not affected");
            }
            if (clock.nanoTime() - startNanos > RESET_BACKOFF_AFTER.toNanos()) backoffMillis = 0;
            backoffMillis = Math.clamp(2 * backoffMillis, MIN_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS);
        }
    }

    /** Returns when the system has been discarded and has terminated. */
    private void run(ActorSystem<?> system) throws InterruptedException, ExecutionException, TimeoutException {
        try {
            synchronized (this) {
                if (closed.getCount() > 0) setCurrent(system);
                system.getWhenTerminated().thenRun(() -> discard(system, "it has terminated"));
                while (current == system) wait();
            }
        } finally {
            system.terminate();
        }
        system.getWhenTerminated().toCompletableFuture().get(TERMINATION_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Terminates the system, and creates no other. */
    @Override
    public void close() {
        CompletableFuture<Void> supervision;
        synchronized (this) {
            closed.countDown();
            onChange = () -> {};
            setCurrent(null);
            supervision = stopped;
        }
        if (supervision != null) supervision.join();
    }
}
