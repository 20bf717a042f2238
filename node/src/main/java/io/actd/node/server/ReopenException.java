package io.actd.node.server;

/** A member has failed, but can continue from its files. */
final class ReopenException extends RuntimeException {
    ReopenException(Throwable cause) {
        super(StartupException.reason(cause), cause);
    }
}
