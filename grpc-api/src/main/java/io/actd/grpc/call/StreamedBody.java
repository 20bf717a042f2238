package io.actd.grpc.call;

import io.actd.requests.PushStage;
import io.actd.requests.ResponseSink;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntity.ChunkStreamPart;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * The body of a response that is produced while it is sent. It can write straight into the buffers of its connection,
 * which saves a copy of each byte, and tells the connection where its messages end.
 */
@FunctionalInterface
public interface StreamedBody {
    /** The response attribute that actd's transport uses in place of the entity. */
    AttributeKey<StreamedBody> ATTRIBUTE = AttributeKey.create("streamed-body", StreamedBody.class);

    /**
     * Returns the source that produces the body, which must be run once. The body consists of what the source writes to
     * the sink and of the chunks that it emits, such as the trailers. If the source fails, the response is reset.
     */
    Source<? extends ChunkStreamPart, ?> writeTo(ResponseSink sink);

    /** Returns the body of a response whose entity is not strict. */
    static StreamedBody of(HttpResponse response) {
        return response.getAttribute(ATTRIBUTE)
                .orElseGet(() -> sink -> response.entity() instanceof HttpEntity.Chunked chunked
                        ? chunked.getChunks()
                        : response.entity().getDataBytes().map(ChunkStreamPart::create));
    }

    /**
     * Returns the response with this body. It also gets the body as a chunked entity, so that any pekko-http server can
     * send it.
     */
    static HttpResponse attach(HttpResponse response, ContentType type, StreamedBody body) {
        Source<HttpEntity.ChunkStreamPart, Object> chunks = Source.fromMaterializer(
                        (materializer, attributes) -> chunks(body))
                .map(HttpEntity.ChunkStreamPart.class::cast)
                .mapMaterializedValue(unused -> unused);
        var entity = new HttpEntity.Chunked((org.apache.pekko.http.scaladsl.model.ContentType) type, chunks.asScala());
        return response.withEntity(entity).addAttribute(ATTRIBUTE, body);
    }

    private static Source<ChunkStreamPart, ?> chunks(StreamedBody body) {
        var written = new PushStage<ChunkStreamPart>();
        ResponseSink sink = (bytes, remainingBytes) -> bytes.length() == 0
                ? CompletableFuture.completedFuture(null)
                : written.offer(List.of(ChunkStreamPart.create(ByteString.fromArrayUnsafe(bytes.toByteArray()))));
        return body.writeTo(sink).map(ChunkStreamPart.class::cast).via(written);
    }
}
