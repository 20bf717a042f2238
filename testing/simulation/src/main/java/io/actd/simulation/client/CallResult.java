package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;

/** The outcome of a call, as far as the client knows it. */
public sealed interface CallResult {
    /** The member executed the request. */
    record Success(Message response) implements CallResult {}

    /** The member returned an error; whether the request was executed depends on the error. */
    record Failure(EtcdError error) implements CallResult {}

    /** No member was serving on the host, so the request was certainly not executed. */
    enum NotSent implements CallResult {
        INSTANCE
    }

    /** The connection broke, or the client timed out. */
    enum Unknown implements CallResult {
        INSTANCE
    }
}
