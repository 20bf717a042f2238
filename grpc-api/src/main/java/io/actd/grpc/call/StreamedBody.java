package io.actd.grpc.call;

import com.google.common.collect.ImmutableList;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.requests.ResponseSink;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity.ChunkStreamPart;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.ResponseEntity;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The body of a response that is produced while it is sent. It writes straight into the buffers of its connection,
 * which saves a copy of each byte, and tells the connection where its messages end.
 */
@FunctionalInterface
public interface StreamedBody {
    /** The response attribute that takes the place of the entity. */
    AttributeKey<StreamedBody> ATTRIBUTE = AttributeKey.create("streamed-body", StreamedBody.class);

    /** The entity of a response that has the {@link #ATTRIBUTE}. */
    ResponseEntity PLACEHOLDER = HttpEntities.createChunked(ContentTypes.NO_CONTENT_TYPE, Source.never());

    /**
     * Where a body goes.
     *
     * @param closed completes when the body has been sent or its client has gone
     */
    record Target(ResponseSink sink, CompletionStage<?> closed, Materializer materializer) {}

    /**
     * Starts to write the body. It must be called once, also if the client has gone.
     *
     * @return completes with the trailers; if it fails, the response is reset
     */
    CompletionStage<List<HttpHeader>> writeTo(Target target);

    /** Returns the body that consists of what a source writes to the sink, and of the chunks that it emits. */
    static StreamedBody fromSource(Function<ResponseSink, Source<? extends ChunkStreamPart, ?>> chunks) {
        return target -> {
            Sink<ChunkStreamPart, CompletionStage<List<HttpHeader>>> connection =
                    Sink.foldAsync(List.of(), (none, chunk) -> write(chunk, target.sink));
            var running = chunks.apply(target.sink)
                    .map(ChunkStreamPart.class::cast)
                    .viaMat(KillSwitches.single(), Keep.right())
                    .toMat(connection, Keep.both())
                    .run(target.materializer);
            target.closed.thenRun(running.first()::shutdown);
            return running.second();
        };
    }

    /** Writes a chunk, and completes with its trailers. */
    private static CompletionStage<List<HttpHeader>> write(ChunkStreamPart chunk, ResponseSink sink) {
        List<HttpHeader> trailers = ImmutableList.copyOf(chunk.getTrailerHeaders());
        return sink.write(Encoding.of(chunk.data().toArrayUnsafe()), 0).thenApply(written -> trailers);
    }

    /** Returns the body of a response whose entity is not strict. */
    static StreamedBody of(HttpResponse response) {
        return response.getAttribute(ATTRIBUTE)
                .orElseGet(() -> fromSource(sink -> response.entity() instanceof HttpEntity.Chunked chunked
                        ? chunked.getChunks()
                        : response.entity().getDataBytes().map(ChunkStreamPart::create)));
    }

    /** Returns the response with this body. */
    static HttpResponse attach(HttpResponse response, ContentType type, StreamedBody body) {
        return response.withEntity((ResponseEntity) PLACEHOLDER.withContentType(type))
                .addAttribute(ATTRIBUTE, body);
    }
}
