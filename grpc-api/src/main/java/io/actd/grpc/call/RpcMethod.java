package io.actd.grpc.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.grpc.metrics.ApiMetrics;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** An RPC: its name and messages, whether learners serve it, and the code that answers it. */
public sealed interface RpcMethod {
    MethodDescriptor descriptor();

    Requires requires();

    ApiMetrics.Rpc counters();

    /** True only for Status, which a member answers whatever is wrong with it. */
    default boolean tellsHowTheMemberIs() {
        return descriptor().getFullName().equals("etcdserverpb.Maintenance.Status");
    }

    /** One request, one answer. */
    record Unary<Q extends Message>(
            MethodDescriptor descriptor,
            Requires requires,
            ApiMetrics.Rpc counters,
            Parser<Q> requests,
            UnaryBody<Q> body)
            implements RpcMethod {}

    /**
     * Any number of answers, and of requests if the descriptor says so.
     *
     * @param inParts whether responses may be {@link StreamMessage.InParts}
     */
    record Streaming<Q extends Message>(
            MethodDescriptor descriptor,
            Requires requires,
            ApiMetrics.Rpc counters,
            Parser<Q> requests,
            boolean inParts,
            StreamBody<Q> body)
            implements RpcMethod {
        /** The bytes of these responses on the wire. */
        public Source<ByteString, NotUsed> encode(Source<StreamMessage, NotUsed> responses, StreamEncoding encoding) {
            // flatMapConcat takes one response ahead of the client, and drops it if the call fails.
            return inParts
                    ? responses.flatMapConcat(response -> response.encode(encoding))
                    : responses.map(response -> encoding.message(((StreamMessage.Whole) response).message()));
        }
    }

    /** A call fails if this throws or if the stage fails; an {@link RpcException} chooses the status. */
    @FunctionalInterface
    interface UnaryBody<Q> {
        CompletionStage<Message> serve(Q request, UnaryCall call);
    }

    /** A call ends with its stream, which is cancelled if the client leaves; an {@link RpcException} chooses the status. */
    @FunctionalInterface
    interface StreamBody<Q> {
        Source<StreamMessage, NotUsed> serve(Source<Q, NotUsed> requests, Caller caller);
    }
}
