package io.actd.client;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Pushback;
import io.grpc.Status;
import java.util.Set;

/** Maps etcd's error texts and status codes to the client's next action and to exceptions. */
final class ErrorClassifier {
    /** How the client reacts to an error. */
    enum Action {
        /** The request was not executed: try another endpoint. */
        FAIL_OVER,
        /** The request was not executed: wait as its {@link Pushback} says. */
        BACK_OFF,
        /** The request was not executed: log in again. */
        LOGIN,
        /** The store may have executed the request. */
        OUTCOME_UNKNOWN,
        /** The store may have executed the request, and no retry can get the result. */
        RESULT_LOST,
        /** The store rejected the request: the caller gets the error. */
        REJECTED
    }

    /**
     * Errors raised before anything was proposed. Another member, or the same one a little later, may accept the
     * request.
     */
    private static final Set<String> NOT_PROPOSED_ERRORS = Set.of(
            "etcdserver: no leader",
            "etcdserver: not leader",
            "etcdserver: rpc not supported for learner",
            "etcdserver: unhealthy cluster",
            "raft proposal dropped");

    private static final Set<String> TOKEN_ERRORS = Set.of(
            "etcdserver: invalid auth token",
            "etcdserver: revision of auth store is old",
            "etcdserver: user name is empty");

    /** Rejections that precede the lookup of the request ID, and that depend on the member or on the moment. */
    private static final Set<String> NOT_EXECUTED_ERRORS = Set.of(
            EtcdError.TOO_MANY_REQUESTS.text(),
            EtcdError.NO_SPACE.text(),
            EtcdError.CORRUPT.text(),
            EtcdError.NOT_CAPABLE.text(),
            EtcdError.REQUEST_TOO_LARGE.text(),
            EtcdError.TOO_MANY_OPS.text(),
            EtcdError.REQUEST_ID_TOO_OLD.text(),
            EtcdError.REQUEST_ID_IN_FUTURE.text());

    /** In the status that gRPC makes of an RST_STREAM or a GOAWAY, which has no cause. */
    private static final String HTTP2_ERROR = "HTTP/2 error code";

    private ErrorClassifier() {}

    static Action classify(Status status) {
        String text = stripGoPrefix(text(status));
        if (NOT_PROPOSED_ERRORS.contains(text) || EtcdError.isRefusal(text)) return Action.FAIL_OVER;
        if (TOKEN_ERRORS.contains(text)) return Action.LOGIN;
        // In these cases a plain StoreException would imply that nothing was written.
        if (text.startsWith(EtcdError.RESULT_UNAVAILABLE.text())) return Action.RESULT_LOST;
        if (text.equals(EtcdError.RESPONSE_DROPPED.text())) return Action.OUTCOME_UNKNOWN;
        if (isTransportFailure(status)) return Action.OUTCOME_UNKNOWN;
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL -> Action.OUTCOME_UNKNOWN;
            case UNKNOWN -> status.getDescription() == null ? Action.OUTCOME_UNKNOWN : Action.REJECTED;
            default -> Action.REJECTED;
        };
    }

    /** Whether the status was made by gRPC in this process, and not sent by the store. */
    private static boolean isTransportFailure(Status status) {
        return status.getCause() != null
                || (!isStoreError(status) && text(status).contains(HTTP2_ERROR));
    }

    private static boolean isStoreError(Status status) {
        return text(status).startsWith("etcdserver:") || text(status).startsWith("actd:");
    }

    /**
     * Whether a rejection holds for every attempt with the same request ID: it is the result that the store has kept
     * for the ID, or the request is invalid on any member.
     */
    static boolean holdsForAllAttempts(Status status) {
        return isStoreError(status)
                && !(toException(status) instanceof AccessDeniedException)
                && NOT_EXECUTED_ERRORS.stream().noneMatch(text(status)::startsWith);
    }

    /** Extracts the bare error text: etcd formats a watch's cancel reason as a Go gRPC error. */
    static String stripGoPrefix(String text) {
        int end = text.startsWith("rpc error: ") ? text.indexOf(" desc = ") : -1;
        return end < 0 ? text : text.substring(end + " desc = ".length());
    }

    static String text(Status status) {
        String text = status.getDescription();
        var cause = status.getCause();
        if (text == null) return status.getCode().name();
        return cause == null || cause.getMessage() == null ? text : text + ": " + cause.getMessage();
    }

    static StoreException toException(Status status) {
        String text = text(status);
        String code = status.getCode().name();
        return switch (status.getCode()) {
            case OUT_OF_RANGE ->
                text.contains("has been compacted")
                        ? new CompactedException(text, code, 0)
                        : new StoreException(text, code);
            case NOT_FOUND ->
                text.endsWith("requested lease not found")
                        ? new LeaseNotFoundException(text, code)
                        : new StoreException(text, code);
            case RESOURCE_EXHAUSTED ->
                text.startsWith("actd: quota exceeded")
                        ? new QuotaExceededException(text, code)
                        : new StoreException(text, code);
            case PERMISSION_DENIED, UNAUTHENTICATED -> new AccessDeniedException(text, code);
            case INVALID_ARGUMENT ->
                text.contains("authentication failed") || TOKEN_ERRORS.contains(text)
                        ? new AccessDeniedException(text, code)
                        : new StoreException(text, code);
            case UNIMPLEMENTED ->
                new StoreException(
                        text.contains("actdpb.Extension") ? "this call needs an actd server: " + text : text, code);
            default -> new StoreException(text, code);
        };
    }
}
