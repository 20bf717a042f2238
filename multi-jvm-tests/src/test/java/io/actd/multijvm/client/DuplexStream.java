package io.actd.multijvm.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A bidirectional streaming call that reads responses as fast as it can and keeps them all in order. */
public final class DuplexStream<Q, R> implements AutoCloseable {
    private final ClientCall<Q, R> call;
    private final List<R> responses = new ArrayList<>(); // guarded by itself
    private volatile @Nullable Status closeStatus;

    private DuplexStream(ClientCall<Q, R> call) {
        this.call = call;
    }

    /** Starts the call. */
    public static <Q, R> DuplexStream<Q, R> open(Channel channel, MethodDescriptor<Q, R> method) {
        DuplexStream<Q, R> stream = new DuplexStream<>(channel.newCall(method, CallOptions.DEFAULT));
        stream.call.start(stream.new Listener(), new Metadata());
        stream.call.request(1);
        return stream;
    }

    /** Sends one message. */
    public void send(Q request) {
        call.sendMessage(request);
    }

    /** Signals that no more requests will be sent. */
    public void halfClose() {
        call.halfClose();
    }

    /** All responses so far. */
    public List<R> responses() {
        synchronized (responses) {
            return List.copyOf(responses);
        }
    }

    /** The responses received so far, from this index on. */
    public List<R> responsesFrom(int index) {
        synchronized (responses) {
            return List.copyOf(responses.subList(index, responses.size()));
        }
    }

    /** The number of responses received so far. */
    public int count() {
        synchronized (responses) {
            return responses.size();
        }
    }

    /** Waits for the response with this zero-based index. */
    public R await(int index) {
        return Await.value("response " + index, () -> {
            synchronized (responses) {
                if (index < responses.size()) return Optional.of(responses.get(index));
            }
            failIfClosed();
            return Optional.empty();
        });
    }

    private void failIfClosed() {
        Status status = closeStatus;
        if (status != null) throw new AssertionError("stream ended with " + status);
    }

    /** The final status, if the stream is closed. */
    public Optional<Status> closeStatus() {
        return Optional.ofNullable(closeStatus);
    }

    /** Waits until the stream is closed. */
    public Status awaitClose() {
        return Await.value("end of stream", this::closeStatus);
    }

    @Override
    public void close() {
        call.cancel("test is done with it", null);
    }

    private final class Listener extends ClientCall.Listener<R> {
        @Override
        public void onMessage(R message) {
            synchronized (responses) {
                responses.add(message);
            }
            call.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closeStatus = status;
        }
    }
}
