package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.requests.scheduler.Client;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Observes the calls of clients, and may reject or delay them. It does not see the calls that a member makes itself.
 *
 * <p>A listener is called for every request, often on an event loop. It must be thread-safe and quick, and must not
 * block.
 */
@ExtensionApi
public interface CallListener {
    /**
     * Returns the observer of a call, or null if this listener need not know how the call goes on. It is called once
     * for every call, after the caller's token has been verified. For a call that fails earlier, it is called just
     * before the end.
     */
    default @Nullable Observer onBegin(RpcMethod<?> method, CallContext call) {
        return null;
    }

    /**
     * Decides whether a call may start. It is called after {@link #onBegin}, unless the call has failed by then.
     *
     * @return null to start the call at once, or a stage for which the call must wait
     * @throws RpcException to reject the call
     */
    default @Nullable CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
        return null;
    }

    /**
     * Extends the wait of an operation for the member's current state, after which its permissions are checked. A
     * linearizable operation waits, and so does a write that the state before has denied. It is also called for nested
     * operations. Only the first listener that returns a stage counts.
     *
     * @param method of the client's call
     * @return null if the member's own log is all that the operation needs, or a stage for which it must wait
     */
    default @Nullable CompletionStage<?> catchUp(RpcMethod<?> method, CallContext call) {
        return null;
    }

    /**
     * Delays an operation that is valid and authorized, or serves it in place of this member. It is also called for
     * each nested operation of a client's call. Only the first listener that returns a stage counts.
     *
     * @param method of the client's call
     * @return null to execute the operation at once, or a stage with the response. If that is empty, the member then
     *     executes the operation. It must be empty for a {@link StreamOperation}
     * @throws RequestException to reject the operation
     */
    default @Nullable CompletionStage<Optional<Message>> intercept(RpcMethod<?> method, CallContext call) {
        return null;
    }

    /**
     * Reports a request that has ended in the transport, and so never became a call.
     *
     * @param queuedNanos how long it has waited for memory
     * @param rejected true if the member had no memory for it, and false if its client has gone
     */
    default void onUnserved(Client client, long queuedNanos, boolean rejected) {}

    /** Follows one call. On a stream, these methods may run on different threads at the same time. */
    interface Observer {
        /**
         * Reports a request of a streaming call. The request of a unary call is {@code call.operation().request()}.
         *
         * @return null to serve the request at once, or a stage for which it must wait
         * @throws RequestException to fail the stream
         */
        default @Nullable CompletionStage<?> onRequest(Message request) {
            return null;
        }

        /**
         * Reports a response that is about to be sent. A unary call has one if it succeeds.
         *
         * @throws RpcException to fail a stream instead
         */
        default void onResponse(ResponseBody response) {}

        /**
         * Reports that a watch stream is about to have this many watches, which is one more or fewer than before.
         *
         * @throws RequestException to reject a new watch; the stream stays open
         */
        default void onWatchCount(int watches) {}

        /** Reports the end of the call. It is called exactly once. */
        void onEnd(GrpcStatus status);
    }
}
