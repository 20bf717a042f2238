package io.actd.extensions.standby.source;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * The client ports of the cluster that a standby follows. No method blocks, and none repeats a request. The futures
 * complete on any thread, and fail with {@link SourceException}. Thread-safe.
 */
public interface SourceTransport extends AutoCloseable {
    /**
     * Where and how a call is made.
     *
     * @param timeout includes the time for connecting
     * @param mayReceive gets the number of bytes that have arrived so far, and returns false to end the call
     */
    record Options(URI member, Sender sender, Duration timeout, LongPredicate mayReceive) {}

    /** Sends one request, and returns the only response. A member without a leader refuses it. */
    <Q extends Message, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request, Options options);

    /** Begins to connect to a member, for calls with streams of responses. If that fails, their reads do. */
    Connection connect(URI member);

    /** Returns those lines of a member's page {@code /metrics} that the filter accepts. */
    CompletableFuture<List<String>> metrics(URI member, Predicate<String> filter);

    /** Completes if a member accepts a new connection, with the standby's client certificate or with none. */
    CompletableFuture<Void> tryConnection(URI member, boolean withCertificate);

    @Override
    void close();

    /** A connection that only its own streams use. Closing it cancels them. */
    interface Connection extends AutoCloseable {
        /** Starts a call. */
        Stream open(MethodDescriptor<?, ?> method, Sender sender);

        @Override
        void close();
    }

    /** A call whose responses may be too large for the heap. Flow control bounds the bytes that are not read yet. */
    interface Stream extends AutoCloseable {
        /** Sends a request. After the last one, the call is half-closed. */
        void send(Message request, boolean isLast);

        /**
         * Returns the next bytes of gRPC's length-prefixed messages, or none once the call has succeeded. Only one read
         * may be pending.
         */
        CompletableFuture<ByteString> read();

        @Override
        void close();
    }
}
