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
 * One Watch RPC to one member. Requests and responses are delivered in order, until the stream breaks or the client
 * closes it.
 */
final class WatchConnection implements WatchResponseSink {
    /** Longer than any injected pause, and than a member takes to exit. */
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
     * @param readNanos supplies the time to read the next batch
     * @param reader receives each response
     * @param onLost runs once when the stream breaks, but not if the client closes it
     * @param onViolation receives violated invariants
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
        host.clientPort().connect(onServerExit);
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

    /** Sends a command. The member's tasks may run in any order, so a queue preserves the order of this stream. */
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

    /** A member may fail a stream only if it is about to exit, or cannot read its disk. */
    @Override
    public void fail(EtcdError error) {
        onServerExit();
        var serving = server;
        if (serving == null || host.mayHaveFailedOnDisk(error.text())) return;
        client.after(MAX_EXIT_DELAY_NANOS, "stopped?", () -> {
            if (serving.isAlive() && !serving.isPaused())
                onViolation.accept(
                        "WATCH_STAYS_OPEN " + host.name() + " keeps running after it failed a stream: " + error);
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
        host.clientPort().disconnect(onServerExit);
        enqueue(WatchStream.Closed.INSTANCE);
    }
}
