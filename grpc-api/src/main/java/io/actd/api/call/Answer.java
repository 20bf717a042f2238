package io.actd.api.call;

import com.google.protobuf.Message;
import io.actd.state.LongRange;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Writes the one answer of a unary call back to the client. Thread-safe: the first answer counts. */
public interface Answer {
    /** False if the call had its answer before. Throws if the response can not be written. */
    boolean ok(Message response);

    /**
     * Answers with a range that is read while it is sent. False if the call had its answer before.
     *
     * @param open begins to read; run on {@code reads}, as everything that blocks
     */
    boolean ok(Supplier<LongRange> open, Executor reads);

    /** False if the call had its answer before. Never throws. */
    boolean failed(GrpcStatus status);

    /** Runs the action if the client cancels the call or its connection ends. */
    void whenAbandoned(Runnable action);
}
