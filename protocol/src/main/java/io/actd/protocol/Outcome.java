package io.actd.protocol;

import com.google.protobuf.Message;

/** The result of a request: a response or an error. */
public sealed interface Outcome {
    /**
     * The request succeeded.
     *
     * @param response the complete response, including its header
     */
    record Success(Message response) implements Outcome {}

    /**
     * The request failed. It had no effect, except that it may still be applied after a timeout or a shutdown, and was
     * applied if the error is {@link EtcdError#RESPONSE_DROPPED}.
     *
     * @param detail follows the error's text after a colon; empty for etcd's errors, which clients compare literally
     */
    record Failure(EtcdError error, String detail) implements Outcome {}

    static Outcome success(Message response) {
        return new Success(response);
    }

    static Outcome failure(EtcdError error) {
        return new Failure(error, "");
    }
}
