package io.actd.node.server;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.peer.PeerConfig;
import io.actd.actors.peer.PekkoCluster;
import io.actd.node.config.NodeConfig;
import io.actd.node.flag.Url;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the actor system of Pekko Cluster. Raft does not need it, so it starts in the background, and the member serves
 * even if it fails (ADR 4).
 */
final class ClusterSystem implements PekkoCluster {
    private static final Logger log = LoggerFactory.getLogger(ClusterSystem.class);
    private static final Duration TERMINATION_TIMEOUT = Duration.ofSeconds(10);

    /** Gossip needs few threads, and only the timer resolution of {@code pekko.cluster.scheduler}. */
    private static final Config THREADS = ConfigFactory.parseMap(Map.of(
            "pekko.actor.default-dispatcher.thread-pool-executor.fixed-pool-size", 2,
            "pekko.stream.materializer.dispatcher", "pekko.actor.default-dispatcher",
            "pekko.scheduler.tick-duration", "33 ms"));

    private final ActorSystemFactory factory;
    private final List<String> urls;
    private final boolean onlyTls;
    /** Set by the first call of {@link #start} or {@link #close}. */
    private final AtomicBoolean claimed = new AtomicBoolean();
    /** Empty if the system has failed to start, or was closed first. */
    private final CompletableFuture<Optional<ActorSystem<?>>> outcome = new CompletableFuture<>();

    private final CompletableFuture<ActorSystem<?>> started = new CompletableFuture<>();

    ClusterSystem(NodeConfig config, ActorSystemFactory factory) {
        this.factory = factory;
        this.urls = ComponentSettings.arteryUrls(config);
        this.onlyTls = config.urls().peers().stream().allMatch(Url::secure);
    }

    @Override
    public String arteryUrl() {
        return PeerConfig.arteryUrl(urls, onlyTls);
    }

    @Override
    public void start() {
        if (claimed.compareAndSet(false, true))
            Thread.ofPlatform().name("actd-cluster-start").daemon().start(this::create);
    }

    private void create() {
        try {
            var peers = PeerConfig.of(PortCheck.freeOnLoopback(), urls, onlyTls);
            if (factory.tls().secret().isRequired())
                peers = PeerConfig.withSecret().withFallback(peers);
            started.complete(factory.create(Behaviors.empty(), THREADS.withFallback(peers)));
        } catch (Exception | LinkageError e) { // Pekko also throws checked exceptions that it does not declare
            log.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("failed to start Artery; running without Pekko Cluster");
        } finally {
            outcome.complete(Optional.ofNullable(started.getNow(null)));
        }
    }

    @Override
    public CompletableFuture<ActorSystem<?>> started() {
        return started;
    }

    /** Starts the system and blocks until it runs. Empty if it cannot start. */
    Optional<ActorSystem<?>> await() {
        start();
        return outcome.join();
    }

    /** Terminates the system, or keeps it from starting. Blocks. */
    void close() {
        if (claimed.compareAndSet(false, true)) outcome.complete(Optional.empty());
        outcome.join().ifPresent(system -> {
            system.terminate();
            system.getWhenTerminated()
                    .toCompletableFuture()
                    .copy()
                    .orTimeout(TERMINATION_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        });
    }
}
