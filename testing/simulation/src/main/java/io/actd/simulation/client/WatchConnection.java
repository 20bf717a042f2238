package io.actd.simulation.client;

import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.simulation.cluster.Machine;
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
    private static final long LONGEST_STOP_NANOS = 10_000_000_000L;

    private final Machine machine;
    private final VirtualProcess client;
    private final LongSupplier readingNanos;
    private final Consumer<WatchResponse> reader;
    private final Runnable onLost;
    private final Consumer<String> violated;
    private final Runnable broken = this::broken;
    private final Deque<WatchStream.Command> underWay = new ArrayDeque<>();
    private @Nullable VirtualProcess server;
    private @Nullable ActorRef<WatchStream.Command> stream;
    private boolean over;

    /**
     * @param readingNanos time for reading the next batch
     * @param reader gets each answer
     * @param onLost runs once when the connection breaks, but not if the client ends it
     * @param violated gets broken promises
     */
    WatchConnection(
            Machine machine,
            VirtualProcess client,
            LongSupplier readingNanos,
            Consumer<WatchResponse> reader,
            Runnable onLost,
            Consumer<String> violated) {
        this.machine = machine;
        this.client = client;
        this.readingNanos = readingNanos;
        this.reader = reader;
        this.onLost = onLost;
        this.violated = violated;
    }

    void open() {
        var api = machine.api();
        var serving = machine.process();
        if (api == null || serving == null) {
            lost();
            return;
        }
        server = serving;
        machine.onEnd(broken);
        var opened = new CompletableFuture<ActorRef<WatchStream.Command>>();
        opened.thenAccept(ref -> {
            stream = ref;
            while (!underWay.isEmpty()) ref.tell(underWay.remove());
        });
        serving.soon("api", () -> api.watchHub().tell(new WatchHub.Open(this, opened)));
    }

    boolean isOver() {
        return over;
    }

    void send(WatchRequest request) {
        tell(new WatchStream.Request(request, () -> {}));
    }

    /** Sends a command. The member's threads may run in any order, so the queue keeps the order of this connection. */
    private void tell(WatchStream.Command command) {
        var serving = server;
        if (serving == null) return;
        underWay.add(command);
        serving.soon("api", () -> {
            var to = stream;
            if (to != null && !underWay.isEmpty()) to.tell(underWay.remove());
        });
    }

    @Override
    public void send(List<WatchResponse> responses) {
        client.after(readingNanos.getAsLong(), "watched", () -> read(responses));
    }

    private void read(List<WatchResponse> responses) {
        if (over) return;
        responses.forEach(reader);
        tell(WatchStream.Delivered.INSTANCE);
    }

    /** The member ends the stream by itself. It may do so only if it is about to end, or can not read its disk. */
    @Override
    public void fail(EtcdError refusal) {
        broken();
        var serving = server;
        if (serving == null || machine.diskHasFailed(refusal.text())) return;
        client.after(LONGEST_STOP_NANOS, "stopped?", () -> {
            if (serving.isAlive() && !serving.isPaused())
                violated.accept("WATCH_STAYS_OPEN " + machine.name() + " goes on after it ended a stream: " + refusal);
        });
    }

    private void broken() {
        client.soon("broken", this::lost);
    }

    private void lost() {
        if (over) return;
        end();
        onLost.run();
    }

    void end() {
        over = true;
        machine.notOnEnd(broken);
        tell(WatchStream.Closed.INSTANCE);
    }
}
