package io.actd.grpc.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.grpc.metrics.ApiMetrics;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** An RPC: its descriptor, its admission requirements, its counters, and the code that serves it. */
public sealed interface RpcMethod {
    MethodDescriptor descriptor();

    Requires requires();

    ApiMetrics.Rpc counters();

    /** True only for Status and ClusterStatus, which are served even by a corrupt or overloaded member. */
    default boolean isStatus() {
        var name = descriptor().getFullName();
        return name.equals("etcdserverpb.Maintenance.Status") || name.equals("actdpb.Extension.ClusterStatus");
    }

    /** True for the streams that end by themselves, which a stopping member finishes like unary calls. */
    default boolean isFiniteStream() {
        var name = descriptor().getFullName();
        return name.equals("etcdserverpb.KV.RangeStream") || name.equals("etcdserverpb.Maintenance.Snapshot");
    }

    /** One request, one response. */
    record Unary<Q extends Message>(
            MethodDescriptor descriptor,
            Requires requires,
            ApiMetrics.Rpc counters,
            Parser<Q> parser,
            UnaryBody<Q> body)
            implements RpcMethod {}

    /**
     * A stream of responses, and of requests if the descriptor says so.
     *
     * @param inParts whether responses may be {@link StreamMessage.InParts}
     */
    record Streaming<Q extends Message>(
            MethodDescriptor descriptor,
            Requires requires,
            ApiMetrics.Rpc counters,
            Parser<Q> parser,
            boolean inParts,
            StreamBody<Q> body)
            implements RpcMethod {
        /** Returns the wire encoding of the responses. */
        public Source<ByteString, NotUsed> encode(Source<StreamMessage, NotUsed> responses, StreamEncoding encoding) {
            // flatMapConcat prefetches one response, and drops it if the call fails.
            return inParts
                    ? responses.flatMapConcat(response -> response.encode(encoding))
                    : responses.map(response -> encoding.message(((StreamMessage.Whole) response).message()));
        }
    }

    /**
     * Implements a unary method. The call fails if this throws or the stage fails; an {@link RpcException} selects the
     * status.
     */
    @FunctionalInterface
    interface UnaryBody<Q> {
        CompletionStage<Message> serve(Q request, UnaryCall call);
    }

    /**
     * Implements a streaming method. The call lasts as long as the stream, which is cancelled if the client goes away;
     * an {@link RpcException} selects the status.
     */
    @FunctionalInterface
    interface StreamBody<Q> {
        Source<StreamMessage, NotUsed> serve(Source<Q, NotUsed> requests, Caller caller);
    }
}
