package io.actd.api.rpc;

import io.actd.api.call.GrpcStatus;
import io.actd.api.call.RpcFailure;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.Trailer;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.HttpEntity.ChunkStreamPart;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Makes HTTP responses out of gRPC answers. */
public final class Answers {
    public static final ContentType GRPC =
            MediaTypes.applicationBinary("grpc", true).toContentType();

    private static final HttpResponse OK = HttpResponse.create()
            .addAttribute(AttributeKeys.trailer, Trailer.create().addHeader(RawHeader.create("grpc-status", "0")));

    private static final ChunkStreamPart GOOD_END = end(GrpcStatus.OK);

    private Answers() {}

    /** Headers, one DATA frame, and the good status as trailer (spec MD-4: nothing else is added). */
    public static HttpResponse ok(ByteString frame) {
        return OK.withEntity(HttpEntities.create(GRPC, frame));
    }

    /** Frames, or parts of frames. */
    static HttpResponse message(Source<ByteString, NotUsed> parts) {
        return parts(parts.map(bytes -> new HttpEntity.Chunk(bytes, "")));
    }

    /** Any parts between the headers and the final status, which tells why the stream ended. */
    static HttpResponse parts(Source<ChunkStreamPart, NotUsed> parts) {
        Source<ChunkStreamPart, Object> all = parts.concatLazy(Source.single(GOOD_END))
                .recover(new PFBuilder<Throwable, ChunkStreamPart>()
                        .matchAny(failure -> end(RpcFailure.of(failure).status()))
                        .build())
                .mapMaterializedValue(none -> none);
        return HttpResponse.create()
                .withEntity(
                        new HttpEntity.Chunked((org.apache.pekko.http.scaladsl.model.ContentType) GRPC, all.asScala()));
    }

    private static ChunkStreamPart end(GrpcStatus status) {
        return (ChunkStreamPart)
                org.apache.pekko.http.javadsl.model.HttpEntity.ChunkStreamPart.createLast("", headers(status));
    }

    /** A status without a message: headers that end the stream. */
    public static HttpResponse failed(GrpcStatus status) {
        return HttpResponse.create()
                .addHeaders(headers(status))
                .withEntity(HttpEntities.create(GRPC, ByteString.emptyByteString()));
    }

    private static List<HttpHeader> headers(GrpcStatus status) {
        var code = RawHeader.create("grpc-status", Integer.toString(status.code()));
        return status.message().isEmpty()
                ? List.of(code)
                : List.of(code, RawHeader.create("grpc-message", percentEncoded(status.message())));
    }

    /** Printable ASCII but the percent sign goes as it is, any other byte of the UTF-8 form as {@code %XX}. */
    public static String percentEncoded(String message) {
        if (message.chars().allMatch(Answers::isPlain)) return message;
        var encoded = new StringBuilder();
        for (byte b : message.getBytes(StandardCharsets.UTF_8)) {
            if (isPlain(b)) encoded.append((char) b);
            else encoded.append('%').append(hex(b >> 4)).append(hex(b));
        }
        return encoded.toString();
    }

    private static boolean isPlain(int c) {
        return c >= 0x20 && c <= 0x7e && c != '%';
    }

    private static char hex(int nibble) {
        return Character.toUpperCase(Character.forDigit(nibble & 0xf, 16));
    }
}
