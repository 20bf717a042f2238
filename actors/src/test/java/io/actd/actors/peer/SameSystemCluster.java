package io.actd.actors.peer;

import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;

/** Runs Pekko Cluster in the test member's own actor system, with which the test completes {@code started}. */
public record SameSystemCluster(String arteryUrl, CompletableFuture<ActorSystem<?>> started) implements PekkoCluster {
    public SameSystemCluster(String arteryUrl) {
        this(arteryUrl, new CompletableFuture<>());
    }

    @Override
    public void start() {}
}
