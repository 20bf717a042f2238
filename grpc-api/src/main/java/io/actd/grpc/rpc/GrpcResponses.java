package io.actd.grpc.rpc;

import com.google.common.collect.Lists;
import com.google.common.escape.Escaper;
import com.google.common.net.PercentEscaper;
import io.actd.grpc.call.StreamedBody;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.util.ByteString;

/**
 * The gRPC responses that pekko-grpc cannot marshal: errors before a handler runs, and messages that are encoded in
 * parts.
 */
public final class GrpcResponses {
    /** {@code application/grpc}, without a suffix. */
    public static final ContentType GRPC =
            MediaTypes.applicationBinary("grpc", true).toContentType();

    private static final Escaper PERCENT_ENCODER = new PercentEscaper(" !\"#$&'()*+,-./:;<=>?@[\\]^_`{|}~", false);
    private static final List<HttpHeader> OK_TRAILERS = headers(GrpcStatus.OK);

    private GrpcResponses() {}

    /** Returns whether a response is one of these, or one that pekko-grpc has marshalled. */
    @SuppressWarnings("ReferenceEquality")
    public static boolean isGrpc(HttpResponse response) {
        var type = response.entity().getContentType();
        return type == GRPC || type.mediaType().subType().equals("grpc+proto");
    }

    /** Returns a response whose frames a function writes. The outcome of its future becomes the trailers. */
    static HttpResponse streamed(Function<StreamedBody.Target, CompletableFuture<Void>> frames) {
        return StreamedBody.attach(HttpResponse.create(), GRPC, target -> frames.apply(target)
                .handle((done, failure) -> failure == null
                        ? OK_TRAILERS
                        : headers(RpcException.of(failure).status())));
    }

    /** Returns a trailers-only response with the status that {@link RpcException#of} gives this failure. */
    public static HttpResponse failed(Throwable failure) {
        return failed(RpcException.of(failure).status());
    }

    /** Returns a trailers-only response with this status. */
    public static HttpResponse failed(GrpcStatus status) {
        return HttpResponse.create()
                .addHeaders(headers(status))
                .withEntity(HttpEntities.create(GRPC, ByteString.emptyByteString()));
    }

    private static List<HttpHeader> headers(GrpcStatus status) {
        var code = RawHeader.create("grpc-status", Integer.toString(status.code()));
        if (status.message().isEmpty()) return List.of(code);
        var message = RawHeader.create("grpc-message", percentEncoded(status.message()));
        var all = Lists.<HttpHeader>newArrayList(code, message);
        status.trailers().forEach((name, value) -> all.add(RawHeader.create(name, value)));
        return all;
    }

    /**
     * Encodes a {@code grpc-message}: printable ASCII except the percent sign is kept, and any other UTF-8 byte becomes
     * {@code %XX}.
     */
    public static String percentEncoded(String message) {
        // The round trip replaces unpaired surrogates, which the escaper rejects.
        return PERCENT_ENCODER.escape(new String(message.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8));
    }
}
