package io.actd.grpc.gateway;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.StreamedBody;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import io.grpc.Status;
import java.util.List;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Builds JSON responses with the headers that grpc-gateway sets. */
final class JsonResponses {
    private static final HttpResponse OK =
            HttpResponse.create().addHeader(RawHeader.create("Grpc-Metadata-Content-Type", "application/grpc"));
    private static final HttpHeader TRAILER = RawHeader.create("Trailer", "Grpc-Trailer-Content-Type");
    private static final List<HttpHeader> TRAILERS =
            List.of(RawHeader.create("Grpc-Trailer-Content-Type", "application/grpc"));

    private JsonResponses() {}

    /**
     * Returns the response to a unary call that has succeeded.
     *
     * @param trailers whether the client asked for trailers; the response is then chunked
     */
    static HttpResponse ok(byte[] json, boolean trailers) {
        return trailers
                ? ok(target -> target.sink().write(Encoding.of(json), 0).thenApply(written -> List.of()))
                : OK.withEntity(HttpEntities.create(ContentTypes.APPLICATION_JSON, ByteString.fromArrayUnsafe(json)));
    }

    static HttpResponse ok(StreamedBody json) {
        return StreamedBody.attach(OK, ContentTypes.APPLICATION_JSON, json);
    }

    /**
     * Returns the response to a stream that completed without a message. It has neither a content type nor metadata.
     */
    static HttpResponse emptyStream() {
        return HttpResponse.create()
                .withEntity(HttpEntities.createChunked(ContentTypes.NO_CONTENT_TYPE, Source.empty()));
    }

    /** Returns the response to a unary call that has failed. */
    static HttpResponse failed(Throwable failure, boolean trailers) {
        var status = RpcException.of(failure).status();
        var json = JsonWriter.status(status);
        var response = failed(status);
        if (!trailers) return response.withEntity(HttpEntities.create(ContentTypes.APPLICATION_JSON, json));
        StreamedBody body = target -> target.sink().write(Encoding.of(json), 0).thenApply(written -> TRAILERS);
        return StreamedBody.attach(response.addHeader(TRAILER), ContentTypes.APPLICATION_JSON, body);
    }

    /** Returns the response to a stream that failed before its first message. */
    static HttpResponse failedStream(Throwable failure) {
        var status = RpcException.of(failure).status();
        var line = Source.single(ByteString.fromArrayUnsafe(JsonWriter.error(status)));
        return failed(status).withEntity(HttpEntities.createChunked(ContentTypes.APPLICATION_JSON, line));
    }

    private static HttpResponse failed(GrpcStatus status) {
        var response = Exchanges.withRetryHint(HttpResponse.create().withStatus(httpStatus(status.code())), status);
        return status.code() == GrpcStatus.UNAUTHENTICATED
                ? response.addHeader(RawHeader.create("WWW-Authenticate", status.message()))
                : response;
    }

    /** Returns the HTTP status for a gRPC status code (spec errors.md §10). */
    private static StatusCode httpStatus(int grpcCode) {
        return switch (Status.fromCodeValue(grpcCode).getCode()) {
            case OK -> StatusCodes.OK;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> StatusCodes.BAD_REQUEST;
            case UNAUTHENTICATED -> StatusCodes.UNAUTHORIZED;
            case PERMISSION_DENIED -> StatusCodes.FORBIDDEN;
            case NOT_FOUND -> StatusCodes.NOT_FOUND;
            case ALREADY_EXISTS, ABORTED -> StatusCodes.CONFLICT;
            case RESOURCE_EXHAUSTED -> StatusCodes.TOO_MANY_REQUESTS;
            case CANCELLED -> StatusCodes.custom(499, "Client Closed Request", "", false, true);
            case UNKNOWN, INTERNAL, DATA_LOSS -> StatusCodes.INTERNAL_SERVER_ERROR;
            case UNIMPLEMENTED -> StatusCodes.NOT_IMPLEMENTED;
            case UNAVAILABLE -> StatusCodes.SERVICE_UNAVAILABLE;
            case DEADLINE_EXCEEDED -> StatusCodes.GATEWAY_TIMEOUT;
        };
    }
}
