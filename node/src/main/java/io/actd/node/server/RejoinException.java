package io.actd.node.server;

/** A process has to join again, because it cannot continue under its member ID or an extension changes its files. */
final class RejoinException extends RuntimeException {
    RejoinException(String reason) {
        super(reason);
    }
}
