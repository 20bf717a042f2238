package io.actd.node.server;

/** A process cannot continue under its member ID, and has to join again. */
final class RejoinException extends RuntimeException {
    RejoinException(String reason) {
        super(reason);
    }
}
