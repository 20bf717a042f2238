package io.actd.simulation.client;

import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One Watch RPC to one member. Requests arrive in order, and answers are read in order, until it breaks or the client ends it.
 */
final class WatchConnection implements WatchResponseSink {
    /** Longer than any pause, and longer than the end of a member takes. */
    private static final long MAX_EXIT_DELAY_NANOS = 10_000_000_000L;

    private final Host host;
    private final VirtualProcess client;
    private final LongSupplier readNanos;
    private final Consumer<WatchResponse> reader;
    private final Runnable onLost;
    private final Consumer<String> onViolation;
    private final Runnable onServerExit = this::onServerExit;
    private final Deque<WatchStream.Command> inFlight = new ArrayDeque<>();
    private @Nullable VirtualProcess server;
    private @Nullable ActorRef<WatchStream.Command> stream;
    private boolean closed;

    /**
     * @param readNanos time for reading the next batch
     * @param reader gets each answer
     * @param onLost runs once when the connection breaks, but not if the client ends it
     * @param onViolation gets broken promises
     */
    WatchConnection(
            Host host,
            VirtualProcess client,
            LongSupplier readNanos,
            Consumer<WatchResponse> reader,
            Runnable onLost,
            Consumer<String> onViolation) {
        this.host = host;
        this.client = client;
        this.readNanos = readNanos;
        this.reader = reader;
        this.onLost = onLost;
        this.onViolation = onViolation;
    }

    void open() {
        var api = host.api();
        var serving = host.process();
        if (api == null || serving == null) {
            handleLoss();
            return;
        }
        server = serving;
        host.addExitHook(onServerExit);
        var opened = new CompletableFuture<ActorRef<WatchStream.Command>>();
        opened.thenAccept(ref -> {
            stream = ref;
            while (!inFlight.isEmpty()) ref.tell(inFlight.remove());
        });
        serving.submit("api", () -> api.watchHub().tell(new WatchHub.Open(this, opened)));
    }

    boolean isClosed() {
        return closed;
    }

    void send(WatchRequest request) {
        enqueue(new WatchStream.Request(request, () -> {}));
    }

    /** Sends a command. The member's threads may run in any order, so the queue keeps the order of this connection. */
    private void enqueue(WatchStream.Command command) {
        var serving = server;
        if (serving == null) return;
        inFlight.add(command);
        serving.submit("api", () -> {
            var to = stream;
            if (to != null && !inFlight.isEmpty()) to.tell(inFlight.remove());
        });
    }

    @Override
    public void send(List<WatchResponse> responses) {
        client.after(readNanos.getAsLong(), "watched", () -> read(responses));
    }

    private void read(List<WatchResponse> responses) {
        if (closed) return;
        responses.forEach(reader);
        enqueue(WatchStream.Delivered.INSTANCE);
    }

    /** The member ends the stream by itself. It may do so only if it is about to end, or can not read its disk. */
    @Override
    public void fail(EtcdError error) {
        onServerExit();
        var serving = server;
        if (serving == null || host.mayHaveFailedOnDisk(error.text())) return;
        client.after(MAX_EXIT_DELAY_NANOS, "stopped?", () -> {
            if (serving.isAlive() && !serving.isPaused())
                onViolation.accept("WATCH_STAYS_OPEN " + host.name() + " goes on after it ended a stream: " + error);
        });
    }

    private void onServerExit() {
        client.submit("broken", this::handleLoss);
    }

    private void handleLoss() {
        if (closed) return;
        close();
        onLost.run();
    }

    void close() {
        closed = true;
        host.removeExitHook(onServerExit);
        enqueue(WatchStream.Closed.INSTANCE);
    }
}
