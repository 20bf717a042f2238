package io.actd.api.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.api.metrics.ApiMetrics;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** An RPC: its name and messages, whether learners serve it, and the code that answers it. */
public sealed interface Method {
    MethodDescriptor descriptor();

    Permission permission();

    /** Learners serve it too, or the method decides (spec M-14). */
    boolean byLearners();

    ApiMetrics.Rpc counters();

    /** True only for Status, which a member answers whatever is wrong with it. */
    default boolean tellsHowTheMemberIs() {
        return descriptor().getFullName().equals("etcdserverpb.Maintenance.Status");
    }

    /** One request, one answer. */
    record Unary<Q extends Message>(
            MethodDescriptor descriptor,
            Permission permission,
            boolean byLearners,
            ApiMetrics.Rpc counters,
            Parser<Q> requests,
            UnaryBody<Q> body)
            implements Method {}

    /**
     * Any number of answers, and of requests if the descriptor says so.
     *
     * @param inParts whether responses may be {@link StreamResponse.InParts}
     */
    record Streaming<Q extends Message>(
            MethodDescriptor descriptor,
            Permission permission,
            boolean byLearners,
            ApiMetrics.Rpc counters,
            Parser<Q> requests,
            boolean inParts,
            StreamBody<Q, StreamResponse> body)
            implements Method {
        /** The bytes of these responses on the wire. */
        public Source<ByteString, NotUsed> encode(Source<StreamResponse, NotUsed> responses, StreamEncoding encoding) {
            // flatMapConcat takes one response ahead of the client, and drops it if the call fails.
            return inParts
                    ? responses.flatMapConcat(response -> response.encode(encoding))
                    : responses.map(response -> encoding.message(((StreamResponse.Whole) response).message()));
        }
    }

    /** May answer at once or later, on any thread; throwing answers too. */
    @FunctionalInterface
    interface UnaryBody<Q> {
        void serve(Q request, Call call);
    }

    /** As {@link StreamBody}, for a single request. If the client leaves, the stream is cancelled. */
    @FunctionalInterface
    interface LongBody<Q, R> {
        Source<R, NotUsed> serve(Q request, Caller caller);
    }

    /** Answers end as the stream ends: completed, or failed with an {@link RpcFailure}. */
    @FunctionalInterface
    interface StreamBody<Q, R> {
        Source<R, NotUsed> serve(Source<Q, NotUsed> requests, Caller caller);
    }
}
