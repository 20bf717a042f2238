package io.actd.requests;

import com.google.protobuf.Descriptors.MethodDescriptor;
import io.actd.statemachine.operation.Operation.Priority;
import org.jspecify.annotations.Nullable;

/** Receives the measurements of requests (spec operations.md §8). Thread-safe and cheap. */
public interface RequestMetrics {
    /** Counters of one method, resolved once so that a call costs no look-up. */
    interface Rpc {
        Rpc NONE = new Rpc() {};

        /**
         * Records the start of a call. Returns the value to pass to {@link #recordHandled}: a timestamp, or 0 if calls
         * are not timed.
         */
        default long recordStarted() {
            return 0;
        }

        /**
         * Records the completion of a call.
         *
         * @param code the gRPC status code, 0 to 16
         */
        default void recordHandled(int code, long startNanos) {}

        /** Records a request message of this protobuf size. */
        default void recordReceived(int bytes) {}

        /** Records a response message of this protobuf size. */
        default void recordSent(int bytes) {}

        /**
         * Starts the trace of a unary call. Returns null if this call is not traced.
         *
         * @param parent the client's {@code traceparent} (W3C Trace Context); null if it sent none
         */
        default @Nullable Trace trace(@Nullable String parent) {
            return null;
        }
    }

    /** The trace of one call. */
    interface Trace {
        /** Records that the call has proposed a command with this request ID. */
        void onProposed(long requestId);

        /**
         * Finishes the trace. Called once, after everything else.
         *
         * @param code the gRPC status code, 0 to 16
         */
        void finish(int code);
    }

    /** Returns the counters of a method. Called once per method at startup (spec OP-80). */
    default Rpc rpc(MethodDescriptor method) {
        return Rpc.NONE;
    }

    /**
     * Counts a client request.
     *
     * @param clientApiVersion as the client sent it (spec MD-3); null if absent
     */
    default void recordClientRequest(boolean stream, @Nullable String clientApiVersion) {}

    /** Records the duration of a Range or a read-only Txn, excluding the wait for the read index. */
    default void recordRange(boolean success, long nanos) {}

    /** Records the duration of a Hash or, with {@code upToRevision}, a HashKV. */
    default void recordHash(boolean upToRevision, long nanos) {}

    /** Runs a defragmentation that a client requested, and records it. */
    default void timeDefragmentation(Runnable defragmentation) {
        defragmentation.run();
    }

    /** Records that a step of a request of this class has waited for its turn. */
    default void recordQueued(Priority priority, long nanos) {}

    /** Counts a call that failed because of overload, a rate limit or a quota. */
    default void recordRejection(Priority priority) {}

    /** Counts a client that exceeded a limit. */
    default void recordLimitExceeded(Limit limit) {}

    /** Counts a write that has failed while it waited for a leader, before it was proposed. */
    default void recordFailedProposal() {}
}
