package io.actd.protocol;

import com.google.protobuf.Message;

/** How a request ended: an answer, or a refusal that changed nothing. */
public sealed interface Outcome {
    /** @param response complete, header included */
    record Success(Message response) implements Outcome {}

    /** @param error why; the request had no effect */
    record Failure(EtcdError error) implements Outcome {}

    static Outcome success(Message response) {
        return new Success(response);
    }

    static Outcome failure(EtcdError error) {
        return new Failure(error);
    }
}
