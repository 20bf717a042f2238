package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.requests.GrpcStatus;

/** The outcome of a call, as far as the client knows it. */
public sealed interface CallResult {
    /** Returns whether the member returned this error, with or without a detail. */
    default boolean is(EtcdError error) {
        return this instanceof Failure(var status) && (status.message() + ": ").startsWith(error.text() + ": ");
    }

    /** Returns whether the member has sent the client to another one, which promises that the call had no effect. */
    default boolean isRefusal() {
        return is(EtcdError.MEMBER_CUT_OFF) || is(EtcdError.MEMBER_BEHIND);
    }

    /** The member executed the request. */
    record Success(Message response) implements CallResult {}

    /** The member returned an error; whether the request was executed depends on the error. */
    record Failure(GrpcStatus status) implements CallResult {
        Failure(EtcdError error) {
            this(GrpcStatus.of(error));
        }
    }

    /** No member was serving on the host, so the request was certainly not executed. */
    enum NotSent implements CallResult {
        INSTANCE
    }

    /** The connection broke, or the client timed out. */
    enum Unknown implements CallResult {
        INSTANCE
    }
}
