package io.actd.grpc.call;

import com.google.protobuf.Message;

/** Writes the one answer of a unary call back to the client. Thread-safe: the first answer counts. */
public interface ResponseWriter {
    /** False if the call had its answer before. Throws if the response can not be written. */
    boolean ok(Message response);

    /** False if the call had its answer before. */
    boolean ok(ResponseSource response);

    /** False if the call had its answer before. Never throws. */
    boolean failed(GrpcStatus status);

    /** Runs the action if the client cancels the call or its connection ends. */
    void whenAbandoned(Runnable action);
}
