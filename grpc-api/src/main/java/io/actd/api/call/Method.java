package io.actd.api.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.api.metrics.ApiMetrics;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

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

    /** Any number of answers, and of requests if the descriptor says so. */
    record Streaming<Q extends Message, R extends Message>(
            MethodDescriptor descriptor,
            Permission permission,
            boolean byLearners,
            ApiMetrics.Rpc counters,
            Parser<Q> requests,
            StreamBody<Q, R> body)
            implements Method {}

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
