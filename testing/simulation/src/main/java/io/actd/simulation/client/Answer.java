package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.Refusal;

/** The outcome of a call, as far as the client knows it. */
public sealed interface Answer {
    record Ok(Message response) implements Answer {}

    record Refused(Refusal refusal) implements Answer {}

    /** No member served there, so the request was certainly not executed. */
    enum NotSent implements Answer {
        INSTANCE
    }

    /** The connection broke, or the client's time-out ended. */
    enum Unknown implements Answer {
        INSTANCE
    }
}
