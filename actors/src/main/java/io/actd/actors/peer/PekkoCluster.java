package io.actd.actors.peer;

import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;

/** The actor system that runs Artery and Pekko Cluster for a member, and starts on demand (ADR 4). Thread-safe; no method blocks. */
public interface PekkoCluster {
    /** Never starts. */
    PekkoCluster NONE = new PekkoCluster() {
        @Override
        public String arteryUrl() {
            return "";
        }

        @Override
        public void start() {}

        @Override
        public CompletableFuture<ActorSystem<?>> started() {
            return new CompletableFuture<>();
        }
    };

    /** Returns the URL at which other members reach the system; empty if they cannot. Known before the start. */
    String arteryUrl();

    /** Begins to start the system. Idempotent. */
    void start();

    /** Completes with the system, which has the settings of {@link PeerConfig#of}; never, if it cannot start. */
    CompletableFuture<ActorSystem<?>> started();
}
