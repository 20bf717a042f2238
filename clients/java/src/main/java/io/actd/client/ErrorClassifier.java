package io.actd.client;

import io.grpc.Status;
import java.util.Set;

/** Maps etcd's error texts and status codes to the client's next action and to exceptions. */
final class ErrorClassifier {
    /** How the client reacts to an error. */
    enum Next {
        /** The request was not executed: try another endpoint. */
        ELSEWHERE,
        /** The request was not executed: log in again. */
        LOGIN,
        /** The store may have executed the request. */
        UNKNOWN,
        /** The store rejected the request: the caller gets the error. */
        REFUSED
    }

    /**
     * Errors raised before anything was proposed. Another member, or the same one a little later, may accept the
     * request.
     */
    private static final Set<String> NOT_BEGUN = Set.of(
            "etcdserver: no leader",
            "etcdserver: not leader",
            "etcdserver: rpc not supported for learner",
            "etcdserver: too many requests",
            "raft proposal dropped");

    private static final Set<String> WITHOUT_TOKEN = Set.of(
            "etcdserver: invalid auth token",
            "etcdserver: revision of auth store is old",
            "etcdserver: user name is empty");

    private static final String RESPONSE_DROPPED =
            "etcdserver: the write was applied, but its response could not be sent";

    private ErrorClassifier() {}

    static Next next(Status status) {
        String text = plain(text(status));
        if (NOT_BEGUN.contains(text)) return Next.ELSEWHERE;
        if (WITHOUT_TOKEN.contains(text)) return Next.LOGIN;
        if (text.equals(RESPONSE_DROPPED))
            return Next.UNKNOWN; // a plain StoreException would imply that nothing was written
        return switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL -> Next.UNKNOWN;
            case UNKNOWN -> status.getDescription() == null ? Next.UNKNOWN : Next.REFUSED;
            default -> Next.REFUSED;
        };
    }

    /** Extracts the bare error text: etcd formats a watch's cancel reason as a Go gRPC error. */
    static String plain(String text) {
        int end = text.startsWith("rpc error: ") ? text.indexOf(" desc = ") : -1;
        return end < 0 ? text : text.substring(end + " desc = ".length());
    }

    static String text(Status status) {
        String text = status.getDescription();
        var cause = status.getCause();
        if (text == null) return status.getCode().name();
        return cause == null || cause.getMessage() == null ? text : text + ": " + cause.getMessage();
    }

    static StoreException exception(Status status) {
        String text = text(status);
        String code = status.getCode().name();
        return switch (status.getCode()) {
            case OUT_OF_RANGE ->
                text.endsWith("required revision has been compacted")
                        ? new CompactedException(text, code, 0)
                        : new StoreException(text, code);
            case NOT_FOUND ->
                text.endsWith("requested lease not found")
                        ? new LeaseNotFoundException(text, code)
                        : new StoreException(text, code);
            case PERMISSION_DENIED, UNAUTHENTICATED -> new AccessDeniedException(text, code);
            case INVALID_ARGUMENT ->
                text.contains("authentication failed") || WITHOUT_TOKEN.contains(text)
                        ? new AccessDeniedException(text, code)
                        : new StoreException(text, code);
            default -> new StoreException(text, code);
        };
    }
}
