package io.actd.grpc.rpc;

import com.google.common.base.Throwables;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.NestedMessageCounter;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.protocol.RequestParser;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseFormat;
import io.actd.requests.RpcException;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.grpc.GrpcProtocol.GrpcProtocolReader;
import org.apache.pekko.grpc.GrpcProtocol.GrpcProtocolWriter;
import org.apache.pekko.grpc.GrpcServiceException;
import org.apache.pekko.grpc.ProtobufSerializer;
import org.apache.pekko.grpc.Trailers;
import org.apache.pekko.grpc.javadsl.GoogleProtobufSerializer;
import org.apache.pekko.grpc.javadsl.GrpcMarshalling;
import org.apache.pekko.grpc.javadsl.MetadataBuilder;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.japi.Function;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.util.ByteString;

/**
 * Converts between gRPC's wire format and messages with pekko-grpc. Responses are never compressed (spec LM-2).
 *
 * <p>pekko-grpc's generated handlers do the same, but their serializers cannot be replaced by one with limits, and in
 * Java they run a stream for each unary call.
 */
final class Marshalling {
    private static final ProtobufSerializer<Message> RESPONSES = new GoogleProtobufSerializer<>(responseParser());

    @SuppressWarnings("deprecation") // the type that pekko-grpc 1.1 asks for
    static final Function<ActorSystem, Function<Throwable, Trailers>> ERRORS = system -> Marshalling::trailers;

    private static final int MAX_COPIED_BYTES = 8 << 10;

    private final Materializer materializer;
    private final GrpcProtocolReader reader;
    private final GrpcProtocolWriter writer;

    Marshalling(Materializer materializer) {
        this.materializer = materializer;
        var plain = HttpRequest.POST("/").withEntity(GrpcResponses.GRPC, ByteString.emptyByteString());
        var protocol = GrpcMarshalling.negotiated(
                        plain, (in, out) -> CompletableFuture.completedFuture(Pair.create(in, out)))
                .orElseThrow()
                .toCompletableFuture()
                .join();
        this.reader = protocol.first();
        this.writer = protocol.second();
    }

    /** Returns a placeholder for the parser of responses, which are only written. */
    @SuppressWarnings("unchecked")
    private static Parser<Message> responseParser() {
        return (Parser<Message>) (Parser<?>) WatchResponse.parser();
    }

    private static Trailers trailers(Throwable failure) {
        var metadata = new MetadataBuilder();
        if (failure instanceof RpcException known) known.status().trailers().forEach(metadata::addText);
        return new Trailers(status(failure), metadata.build());
    }

    static Status status(Throwable failure) {
        // What a generated handler throws for a request that it cannot serve.
        var cause = Throwables.getRootCause(failure);
        if (cause instanceof GrpcServiceException known) return known.status();
        if (cause instanceof UnsupportedOperationException) {
            return Status.UNIMPLEMENTED.withDescription(cause.getMessage());
        }
        if (cause instanceof InvalidProtocolBufferException || cause instanceof NoSuchElementException) {
            return Status.INTERNAL.withDescription("grpc: error unmarshalling request");
        }
        var status = RpcException.of(failure).status();
        return Status.fromCodeValue(status.code()).withDescription(status.message());
    }

    /**
     * Decodes a request on this thread.
     *
     * @param frame uncompressed, and checked by {@link FrameValidator}
     */
    <Q extends Message> Q unmarshal(ByteString frame, Parser<Q> parser) {
        // pekko-grpc passes a slice on, whose array can only be had as a copy.
        if (frame.length() > MAX_COPIED_BYTES) {
            return new RequestSerializer<>(parser).parse(frame.toArrayUnsafe(), FrameValidator.PREFIX_BYTES);
        }
        // Unlike the Java API, the Scala API unmarshals a strict entity at once.
        var entity = (HttpEntity) HttpEntities.create(GrpcResponses.GRPC, frame);
        return org.apache.pekko.grpc.scaladsl.GrpcMarshalling.unmarshal(
                        entity, new RequestSerializer<>(parser), materializer, reader)
                .value()
                .get()
                .get();
    }

    HttpResponse marshal(ResponseBody body) {
        return Exchanges.owning(
                body,
                body instanceof ResponseBody.Streamed stored
                        ? GrpcResponses.streamed(target -> stored.writeTo(target.sink(), GrpcFrames.INSTANCE))
                        : marshal(body.message()));
    }

    private HttpResponse marshal(Message message) {
        return GrpcMarshalling.marshal(message, RESPONSES, writer, materializer.system(), ERRORS);
    }

    /** Returns the messages of a stream together with their frames. */
    List<ResponseBody> marshalStreamed(List<ResponseBody> batch) {
        var marshalled = new ArrayList<ResponseBody>(batch.size());
        for (var body : batch) {
            var response = marshal(body.message());
            marshalled.add(new Marshalled(body.message(), ((HttpEntity.Strict) response.entity()).data()));
        }
        return marshalled;
    }

    private record Marshalled(Message message, ByteString frame) implements ResponseBody {
        @Override
        public int sizeBytes() {
            return message.getSerializedSize();
        }

        @Override
        public List<Encoding> encode(ResponseFormat format) {
            return List.of(new Encoding(frame.length(), frame::copyToBuffer));
        }
    }

    /** Limits the number of nested messages, and allows deeper nesting than protobuf's default. */
    static final class RequestSerializer<Q extends Message> extends GoogleProtobufSerializer<Q> {
        /**
         * A txn may nest as deep as its op limit allows, each level being two messages. One less than the limit for
         * reading the log, where one more message is wrapped around it.
         */
        private static final int RECURSION_LIMIT = 999;

        private final Parser<Q> parser;

        RequestSerializer(Parser<Q> parser) {
            super(parser);
            this.parser = parser;
        }

        @Override
        public Q deserialize(ByteString data) {
            return parse(data.toArrayUnsafe(), 0);
        }

        Q parse(byte[] bytes, int offset) {
            int length = bytes.length - offset;
            try {
                if (NestedMessageCounter.mayExceed(length)) {
                    NestedMessageCounter.check(
                            parser.parseFrom(new byte[0]).getDescriptorForType(),
                            CodedInputStream.newInstance(bytes, offset, length));
                }
                return new RequestParser<>(parser, RECURSION_LIMIT).parse(bytes, offset);
            } catch (IOException e) {
                throw new RpcException(GrpcStatus.internal("grpc: error unmarshalling request: " + e.getMessage()));
            }
        }
    }
}
