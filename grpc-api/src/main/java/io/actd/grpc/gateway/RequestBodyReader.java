package io.actd.grpc.gateway;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.grpc.limit.BodyReader;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.JsonFraming;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Reads messages from request bodies, up to a size limit. Fails with {@link RpcException}. */
record RequestBodyReader(RequestProcessor processor) {
    /** Malformed client input is not a server error, so it is not logged. */
    private static final Attributes NO_LOG =
            Attributes.createLogLevels(Attributes.logLevelOff(), Attributes.logLevelOff(), Attributes.logLevelOff());

    /** How many times larger a message may be in JSON, because of Base64, field names and decimal numbers. */
    private static final int JSON_OVERHEAD = 4;

    private int maxJsonBytes() {
        return (int) Math.min(
                Integer.MAX_VALUE,
                (long) JSON_OVERHEAD * processor.settings().limits().maxReceiveBytes());
    }

    CompletionStage<ByteString> readFully(HttpRequest request, Caller caller) {
        var tooLarge = new GrpcStatus(
                GrpcStatus.RESOURCE_EXHAUSTED, "actd: received JSON larger than max (" + maxJsonBytes() + " bytes)");
        return new BodyReader(processor, maxJsonBytes(), tooLarge).read(request, caller);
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
     * §8.3). The source fails if there is no memory for an incomplete value.
     */
    <Q extends Message> Source<Q, NotUsed> messages(Source<ByteString, ?> body, Parser<Q> parser, Caller caller) {
        var buffered =
                new ScannerMemory(caller.messageMemory(processor.memory()).reserve());
        return body.map(buffered::add)
                .via(JsonFraming.objectScanner(maxJsonBytes()))
                .map(json -> message(buffered.remove(json), parser))
                .watchTermination((unsupported, terminated) -> {
                    terminated.whenCompleteAsync((done, failure) -> buffered.memory.close(), Runnable::run);
                    return NotUsed.getInstance();
                })
                .addAttributes(NO_LOG)
                .onErrorComplete(failure ->
                        !(failure instanceof RpcException rejected && rejected.is(EtcdError.TOO_MANY_REQUESTS)));
    }

    /** Counts the bytes in the buffer of a JSON scanner. */
    private static final class ScannerMemory {
        private final MemoryBudgets.Reservation memory;
        private int lastChunkBytes;

        private ScannerMemory(MemoryBudgets.Reservation memory) {
            this.memory = memory;
        }

        private ByteString add(ByteString chunk) {
            lastChunkBytes = chunk.length();
            if (!memory.tryAdd(lastChunkBytes)) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
            return chunk;
        }

        /**
         * Releases the memory of a complete value, and returns the value. The scanner pulls a chunk only when it has no
         * complete value, so whatever follows a value is part of the last chunk.
         */
        private ByteString remove(ByteString value) {
            memory.tryResize(Math.clamp(memory.bytes() - value.length(), 0, lastChunkBytes));
            return value;
        }
    }
}
