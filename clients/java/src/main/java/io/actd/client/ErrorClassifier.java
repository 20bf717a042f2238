package io.actd.client;

import io.actd.protocol.EtcdError;
import io.grpc.Status;
import java.util.Set;

/** Maps etcd's error texts and status codes to the client's next action and to exceptions. */
final class ErrorClassifier {
    /** How the client reacts to an error. */
    enum Action {
        /** The request was not executed: try another endpoint. */
        FAIL_OVER,
        /** The request was not executed: log in again. */
        LOGIN,
        /** The store may have executed the request. */
        OUTCOME_UNKNOWN,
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
            "etcdserver: too many requests",
            "raft proposal dropped");

    private static final Set<String> TOKEN_ERRORS = Set.of(
            "etcdserver: invalid auth token",
            "etcdserver: revision of auth store is old",
            "etcdserver: user name is empty");

    private static final Set<String> NOT_EXECUTED_ERRORS =
            Set.of(EtcdError.NO_SPACE.text(), EtcdError.CORRUPT.text(), EtcdError.NOT_CAPABLE.text());

    private static final String RESPONSE_DROPPED =
            "etcdserver: the write was applied, but its response could not be sent";

    private ErrorClassifier() {}

    static Action classify(Status status) {
        String text = stripGoPrefix(text(status));
        if (NOT_PROPOSED_ERRORS.contains(text)) return Action.FAIL_OVER;
        if (TOKEN_ERRORS.contains(text)) return Action.LOGIN;
        if (text.equals(RESPONSE_DROPPED) || text.startsWith(EtcdError.RESULT_UNAVAILABLE.text()))
            return Action.OUTCOME_UNKNOWN; // a plain StoreException would imply that nothing was written
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL -> Action.OUTCOME_UNKNOWN;
            case UNKNOWN -> status.getDescription() == null ? Action.OUTCOME_UNKNOWN : Action.REJECTED;
            default -> Action.REJECTED;
        };
    }

    /** Whether a rejection comes before the store looks at the request ID, and so says nothing about other attempts. */
    static boolean precedesExecution(Status status) {
        return toException(status) instanceof AccessDeniedException || NOT_EXECUTED_ERRORS.contains(text(status));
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
