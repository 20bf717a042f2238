package io.actd.grpc.gateway;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.grpc.limit.BodyReader;
import io.actd.protocol.EtcdError;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Reads messages from request bodies, up to a size limit. Fails with {@link RpcException}. */
record RequestBodyReader(RequestProcessor processor) {
    /** Malformed client input is not a server error, so it is not logged. */
    private static final Attributes NO_LOG =
            Attributes.createLogLevels(Attributes.logLevelOff(), Attributes.logLevelOff(), Attributes.logLevelOff());

    /** How many times larger a message may be in JSON, because of Base64, field names and decimal numbers. */
    private static final int JSON_OVERHEAD = 4;

    int maxJsonBytes() {
        return (int) Math.min(
                Integer.MAX_VALUE,
                (long) JSON_OVERHEAD * processor.settings().limits().maxReceiveBytes());
    }

    GrpcStatus tooLarge() {
        return new GrpcStatus(
                GrpcStatus.RESOURCE_EXHAUSTED, "actd: received JSON larger than max (" + maxJsonBytes() + " bytes)");
    }

    CompletionStage<ByteString> readFully(HttpRequest request, Caller caller) {
        return new BodyReader(processor, maxJsonBytes(), tooLarge()).read(request, caller);
    }

    <Q extends Message> Q message(ByteString json, Parser<Q> parser) {
        var message = JsonReader.read(json.toArrayUnsafe(), parser);
        int bytes = message.getSerializedSize();
        int maxBytes = processor.settings().limits().maxReceiveBytes();
        if (bytes > maxBytes) throw new RpcException(GrpcStatus.messageTooLarge(bytes, maxBytes));
        return message;
    }

    /**
     * Parses a body as a sequence of JSON values. A malformed value completes the source without an error (spec wire.md
     * §8.3). The source fails if a value is too large, or if there is no memory for an incomplete one.
     */
    <Q extends Message> Source<Q, NotUsed> messages(Source<ByteString, ?> body, Parser<Q> parser, Caller caller) {
        return body.via(new JsonSplitter(maxJsonBytes(), tooLarge(), caller.messageMemory(processor.memory())))
                .map(json -> message(json, parser))
                .addAttributes(NO_LOG)
                .onErrorComplete(failure -> !exceedsLimit(failure))
                .mapMaterializedValue(ignored -> NotUsed.getInstance());
    }

    private static boolean exceedsLimit(Throwable failure) {
        return failure instanceof RpcException rejected
                && (rejected.is(EtcdError.TOO_MANY_REQUESTS)
                        || rejected.status().code() == GrpcStatus.RESOURCE_EXHAUSTED);
    }
}
