package io.actd.grpc.call;

import com.google.protobuf.Message;

/** Writes the single response of a unary call to the client. Thread-safe: the first outcome wins. */
public interface ResponseWriter {
    /** Sends the message. Returns false if the call has already completed; throws if the response cannot be written. */
    boolean ok(Message response);

    /** Streams the response. Returns false if the call has already completed. */
    boolean ok(ResponseSource response);

    /** Sends an error status. Returns false if the call has already completed. Never throws. */
    boolean fail(GrpcStatus status);

    /** Runs the action if the client cancels the call or its connection closes. */
    void whenAbandoned(Runnable action);
}
