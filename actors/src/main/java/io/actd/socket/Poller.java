package io.actd.socket;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apache.pekko.Done;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits until sockets are ready, and tells their handlers. Each wait is a task of Pekko's selector dispatcher. It lives as long as
 * the actor system. Thread-safe.
 */
final class Poller implements Extension {
    private static final Logger log = LoggerFactory.getLogger(Poller.class);

    private static final AbstractExtensionId<Poller> ID = new AbstractExtensionId<>() {
        @Override
        public Poller createExtension(ExtendedActorSystem system) {
            return new Poller(system);
        }
    };

    /** Runs in the poller's task, so it must not block. */
    interface Handler {
        void onReady(SelectionKey key);
    }

    private final Selector selector;
    private final Executor dispatcher;
    private final Queue<Runnable> afterPoll = new ConcurrentLinkedQueue<>();

    private volatile boolean polling;
    private volatile boolean ended;

    /**
     * The only poller of that system. So the thread that has sent a message to a peer also waits for the answer.
     *
     * @throws UncheckedIOException if the process may open no more files
     */
    static Poller of(ActorSystem system) {
        return ID.get(system);
    }

    private Poller(ActorSystem system) {
        try {
            this.selector = Selector.open();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.dispatcher =
                system.dispatchers().lookup(system.settings().config().getString("pekko.io.tcp.selector-dispatcher"));
        try {
            system.registerOnTermination(this::end);
        } catch (RejectedExecutionException endedAlready) {
            end();
            throw endedAlready;
        }
        dispatcher.execute(this::poll);
    }

    private void poll() {
        polling = true;
        try {
            var waiting = afterPoll.poll();
            if (waiting == null) {
                selector.select(Poller::onReady);
            } else {
                selector.selectNow(Poller::onReady);
                waiting.run();
            }
        } catch (IOException | RuntimeException e) {
            if (!ended) log.error("waiting for sockets failed", e);
        }
        polling = false;
        if (!ended) dispatcher.execute(this::poll);
    }

    private static void onReady(SelectionKey key) {
        try {
            ((Handler) key.attachment()).onReady(key);
        } catch (CancelledKeyException closedMeanwhile) {
            // its handler knows
        }
    }

    /** The poller waits for nothing on that channel until {@link #await}. */
    SelectionKey register(SelectableChannel channel, Handler handler) throws IOException {
        return channel.configureBlocking(false).register(selector, 0, handler);
    }

    /** Adds an operation of {@link SelectionKey} to those that the poller waits for. */
    void await(SelectionKey key, int operation) {
        try {
            if ((key.interestOpsOr(operation) & operation) == 0) wake();
        } catch (CancelledKeyException closedMeanwhile) {
            // there is nothing to wait for
        }
    }

    /** The system releases the socket at the next poll. */
    void close(SelectableChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            log.debug("closing a socket failed", e);
        }
        wake();
    }

    /** Completed when all sockets that were closed before are released. */
    CompletionStage<Done> released() {
        var released = new CompletableFuture<Done>();
        afterPoll.add(() -> released.complete(Done.getInstance()));
        wake();
        if (ended) released.complete(Done.getInstance());
        return released;
    }

    /** A poll sees only the changes that were made before it began. */
    private void wake() {
        if (polling) selector.wakeup();
    }

    private void end() {
        ended = true;
        selector.keys().forEach(key -> close(key.channel()));
        try {
            selector.close();
        } catch (IOException e) {
            log.debug("closing the selector failed", e);
        }
        afterPoll.forEach(Runnable::run);
    }
}
