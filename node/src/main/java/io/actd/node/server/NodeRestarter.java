package io.actd.node.server;

import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Replaces a running {@link Node} by a new one within the same process, at most once. Thread-safe. */
final class NodeRestarter {
    private final HostProcess host;
    private volatile CompletableFuture<Optional<Node>> successor = CompletableFuture.completedFuture(Optional.empty());
    private volatile boolean cancelled;
    private @Nullable Thread thread;

    /** Null once the node is replaced, so that this object does not keep its store in memory while the next one loads. */
    private volatile @Nullable Runnable shutDown;

    NodeRestarter(HostProcess host, Runnable shutDown) {
        this.shutDown = shutDown;
        this.host = host;
    }

    /**
     * Shuts the node down and runs {@code launch}, on a new thread, unless the restart was cancelled or has begun. A failure is reported to the host
     * process.
     */
    synchronized void begin(Callable<Node> launch) {
        if (cancelled || thread != null) return;
        successor = new CompletableFuture<>();
        // Not a daemon: for a moment this is the member's only thread.
        thread = Thread.ofPlatform().name("actd-restart").daemon(false).start(() -> {
            Node started = null;
            try {
                shutDownNode();
                shutDown = null;
                started = launch.call();
            } catch (Throwable failure) {
                boolean reported =
                        failure instanceof StartupException startup && (startup.isRemoval() || startup.isStop());
                if (!cancelled && !reported) host.onExit(NodeExit.FAILED, StartupException.reason(failure));
            } finally {
                successor.complete(Optional.ofNullable(started));
            }
        });
    }

    /** Completes with the new node once it serves; empty if no restart has begun, or if it has failed. */
    CompletableFuture<Optional<Node>> successor() {
        return successor;
    }

    /** Prevents or interrupts the restart, and stops the node and its successor. Blocks until nothing of them runs. */
    void stop() {
        synchronized (this) {
            cancelled = true;
            if (thread != null && !successor.isDone()) thread.interrupt();
        }
        successor.join().ifPresent(Node::stop);
        shutDownNode();
    }

    boolean isCancelled() {
        return cancelled;
    }

    private void shutDownNode() {
        var action = shutDown;
        if (action != null) action.run();
    }
}
