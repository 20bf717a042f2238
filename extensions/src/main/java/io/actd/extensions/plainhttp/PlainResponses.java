package io.actd.extensions.plainhttp;

import io.actd.grpc.call.Exchanges;
import io.actd.protocol.EtcdError;
import io.actd.requests.GrpcStatus;
import io.grpc.Status;
import java.util.Map;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Builds the responses of the plain HTTP API. */
final class PlainResponses {
    private static final String REVISION = "Actd-Revision";

    /** Values are untrusted, and share their origin with whatever else the member serves. */
    private static final HttpResponse BASE = HttpResponse.create()
            .addHeader(RawHeader.create("X-Content-Type-Options", "nosniff"))
            .addHeader(RawHeader.create("Content-Security-Policy", "sandbox; default-src 'none'"))
            .addHeader(RawHeader.create("Cache-Control", "no-store"))
            .addHeader(RawHeader.create("Access-Control-Expose-Headers", "*"));

    /** The errors for which HTTP has a better status than their gRPC code suggests. */
    private static final Map<GrpcStatus, Integer> STATUS = Map.ofEntries(
            entry(EtcdError.USER_EMPTY, 401),
            entry(EtcdError.AUTH_FAILED, 401),
            entry(EtcdError.AUTH_OLD_REVISION, 401),
            entry(EtcdError.NO_PASSWORD_USER, 401),
            entry(EtcdError.COMPACTED, 410),
            entry(EtcdError.REQUEST_TOO_LARGE, 413),
            entry(EtcdError.TOO_MANY_REQUESTS, 429),
            entry(EtcdError.RESPONSE_DROPPED, 500),
            entry(EtcdError.NOT_CAPABLE, 503),
            entry(EtcdError.NOT_SUPPORTED_FOR_LEARNER, 503),
            entry(EtcdError.PROPOSAL_DROPPED, 503));

    private PlainResponses() {}

    private static Map.Entry<GrpcStatus, Integer> entry(EtcdError error, int status) {
        return Map.entry(GrpcStatus.of(error), status);
    }

    /** Returns a response without a body. */
    static HttpResponse of(int status, long revision) {
        return BASE.withStatus(status).addHeader(RawHeader.create(REVISION, Long.toString(revision)));
    }

    /** Returns a response with one line of text. */
    static HttpResponse text(int status, long revision, String line) {
        return of(status, revision).withEntity(ContentTypes.TEXT_PLAIN_UTF8, line + "\n");
    }

    static HttpHeader etag(long modRevision) {
        return RawHeader.create("ETag", "\"" + modRevision + "\"");
    }

    static HttpResponse failed(GrpcStatus error, long revision) {
        if (error.retryAfterMillis() > 0) return Exchanges.withRetryHint(text(429, revision, error.message()), error);
        int status = STATUS.getOrDefault(error, statusOf(error.code()));
        if (status != 401) return text(status, revision, error.message());
        boolean anonymous = error.equals(GrpcStatus.of(EtcdError.USER_EMPTY));
        // A Basic challenge would make browsers ask for a password, and then send it with the requests of any page.
        return text(status, revision, error.message() + (anonymous ? "; send an Authorization header" : ""))
                .addHeader(RawHeader.create("WWW-Authenticate", "Bearer realm=\"actd\""));
    }

    private static int statusOf(int grpcCode) {
        return switch (Status.fromCodeValue(grpcCode).getCode()) {
            case INVALID_ARGUMENT, OUT_OF_RANGE, CANCELLED -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS, FAILED_PRECONDITION, ABORTED -> 409;
            case UNIMPLEMENTED -> 501;
            case UNAVAILABLE -> 503;
            case DEADLINE_EXCEEDED -> 504;
            case RESOURCE_EXHAUSTED -> 507;
            case OK, UNKNOWN, INTERNAL, DATA_LOSS -> 500;
        };
    }
}
