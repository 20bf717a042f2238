package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.ClientType;
import io.actd.requests.RpcException;
import io.actd.requests.service.RpcMethods;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.BoundedSourceQueue;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * One Watch RPC to one member. Requests and responses are delivered in order, until the stream breaks or the client
 * closes it.
 */
final class WatchConnection {
    /** Longer than any injected pause, and than a member takes to exit. */
    private static final long MAX_EXIT_DELAY_NANOS = 10_000_000_000L;

    /** The responses that the connection buffers, and that the client reads as one batch. */
    private static final int BUFFERED_RESPONSES = 8;

    /** More than a client sends during the longest pause of a member. */
    private static final int BUFFERED_REQUESTS = 1024;

    private final Host host;
    private final VirtualProcess client;
    private final LongSupplier readNanos;
    private final Consumer<WatchResponse> reader;
    private final Runnable onLost;
    private final Consumer<String> onViolation;
    private final Runnable onServerExit = this::onServerExit;
    private final CompletableFuture<Done> closed = new CompletableFuture<>();
    private @Nullable BoundedSourceQueue<WatchRequest> requests;
    private boolean resumable = true;
    private boolean answered;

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

    void open(ClientType type) {
        var server = host.server();
        if (server == null) {
            handleLoss();
            return;
        }
        host.clientPort().connect(onServerExit);
        var source = Source.<WatchRequest>queue(BUFFERED_REQUESTS).mapMaterializedValue(queue -> {
            requests = queue;
            return NotUsed.getInstance();
        });
        var batches = Flow.<Message>create()
                .batch(BUFFERED_RESPONSES, first -> Stream.<Message>builder().add(first), Stream.Builder::add);
        server.stream(
                RpcMethods.WATCH,
                type,
                source,
                batches.mapAsync(1, this::read),
                closed,
                failure -> onFailure(server.process(), failure));
    }

    /** Declares whether the member may send this stream to another member. */
    void setResumable(boolean now) {
        resumable = now;
    }

    boolean isClosed() {
        return closed.isDone();
    }

    void send(WatchRequest request) {
        if (requests != null) requests.offer(request);
    }

    private CompletableFuture<Done> read(Stream.Builder<Message> batch) {
        answered = true;
        var done = new CompletableFuture<Done>();
        client.after(readNanos.getAsLong(), "watched", () -> {
            if (!isClosed()) batch.build().map(WatchResponse.class::cast).forEach(reader);
            done.complete(Done.getInstance());
        });
        return done;
    }

    /** A voter may fail a stream only if it is about to exit, cannot serve it, or has a faulty disk. */
    private void onFailure(VirtualProcess serving, Throwable error) {
        onServerExit();
        boolean learner = error instanceof RpcException rejected && rejected.is(EtcdError.NOT_SUPPORTED_FOR_LEARNER);
        boolean damaged = error instanceof RpcException failed
                && failed.is(EtcdError.STORE_CORRUPT)
                && host.disk().wasCorrupted();
        // A voter that installs a snapshot refuses new streams, and keeps the open ones (spec W-31).
        var member = host.api();
        boolean isReplica = member != null && member.isReplica();
        boolean refused = error instanceof RpcException sentAway
                && (sentAway.is(EtcdError.MEMBER_CUT_OFF)
                        || sentAway.is(EtcdError.MEMBER_BEHIND)
                        || (sentAway.is(EtcdError.INSTALLING_SNAPSHOT) && (isReplica || !answered)));
        if (refused && !resumable) onViolation.accept("WATCH_ENDS_WITHOUT_LOSS " + host.name() + ": " + error);
        if (learner || damaged || refused || host.mayHaveFailedOnDisk(error.toString())) return;
        expectExit(serving, error);
    }

    /** A member waits for its actors before it exits, so it gets more time while one of them hangs. */
    private void expectExit(VirtualProcess serving, Throwable error) {
        client.after(MAX_EXIT_DELAY_NANOS, "stopped?", () -> {
            if (serving.isAlive() && serving.hasHungActor()) {
                expectExit(serving, error);
            } else if (serving.isAlive() && !serving.isPaused()) {
                onViolation.accept(
                        "WATCH_STAYS_OPEN " + host.name() + " keeps running after it failed a stream: " + error);
            }
        });
    }

    private void onServerExit() {
        client.submit("broken", this::handleLoss);
    }

    private void handleLoss() {
        if (isClosed()) return;
        close();
        onLost.run();
    }

    void close() {
        closed.complete(Done.getInstance());
        host.clientPort().disconnect(onServerExit);
    }
}
