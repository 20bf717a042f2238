package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;

/** The outcome of a call, as far as the client knows it. */
public sealed interface CallResult {
    record Success(Message response) implements CallResult {}

    record Failure(EtcdError error) implements CallResult {}

    /** No member served there, so the request was certainly not executed. */
    enum NotSent implements CallResult {
        INSTANCE
    }

    /** The connection broke, or the client's time-out ended. */
    enum Unknown implements CallResult {
        INSTANCE
    }
}
