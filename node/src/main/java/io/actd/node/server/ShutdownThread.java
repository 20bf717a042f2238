package io.actd.node.server;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the only non-daemon thread of a member. The thread keeps the JVM running until {@link #close}, and then releases what the
 * member holds outside its actor system. So the JVM can exit even if a broken actor system does not terminate. Thread-safe.
 */
final class ShutdownThread {
    private static final Logger log = LoggerFactory.getLogger(ShutdownThread.class);

    private final Queue<Runnable> cleanups = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Void> closing = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    /** Separate from {@link #released}, so that {@link #close} does not wait for an application's callbacks. */
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    ShutdownThread() {
        Thread.ofPlatform().daemon(false).name("actd-lifetime").start(this::run);
    }

    private void run() {
        closing.join();
        for (var cleanup : cleanups) {
            try {
                cleanup.run();
            } catch (RuntimeException | Error e) {
                log.warn("failed to release a resource of the member", e);
            }
        }
        released.complete(null);
        closed.complete(null);
    }

    /** Adds an action that runs once, after those added before it. */
    void onClose(Runnable cleanup) {
        cleanups.add(cleanup);
    }

    /** Starts the actions, and returns a future that completes when all have run. Idempotent. */
    CompletableFuture<Void> close() {
        closing.complete(null);
        return released;
    }

    /** Completes when all actions have run. Callbacks may block. */
    CompletionStage<Void> closed() {
        return closed.minimalCompletionStage();
    }
}
