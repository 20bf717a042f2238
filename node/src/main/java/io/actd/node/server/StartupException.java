package io.actd.node.server;

import io.actd.raft.LogRollbackException;
import org.jspecify.annotations.Nullable;

/** The configuration is fine, yet the member can not start: a port, the disk, the log. Exit status 1. */
public final class StartupException extends Exception {
    private static final long serialVersionUID = 1L;

    public StartupException(String message) {
        super(message);
    }

    public StartupException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Whether the member can not start because its disk has lost data. */
    boolean isForMemoryLost() {
        for (Throwable cause = this; cause != null; cause = cause.getCause())
            if (cause instanceof LogRollbackException) return true;
        return false;
    }

    static StartupException because(Throwable failure) {
        return new StartupException(reason(failure), failure);
    }

    /** The message of the failure, followed by each cause that says something new. */
    static String reason(Throwable failure) {
        var text = new StringBuilder(String.valueOf(failure.getMessage()));
        for (var cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            var reason = cause.getMessage();
            if (reason != null && text.indexOf(reason) < 0) text.append(": ").append(reason);
        }
        return text.toString();
    }
}
