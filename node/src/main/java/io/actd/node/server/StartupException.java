package io.actd.node.server;

import com.google.common.base.Throwables;
import io.actd.raft.LogRollbackException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a member with a valid configuration cannot start, e.g. because of a port, the disk or the WAL. Exit status
 * 1.
 */
public final class StartupException extends Exception {
    /** Creates an exception whose message is shown to the operator as it is. */
    public StartupException(String message) {
        super(message);
    }

    /** Creates an exception whose message is shown to the operator without the cause. */
    public StartupException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns whether the member cannot start because its disk has lost data. */
    boolean isLogRollback() {
        return Throwables.getCausalChain(this).stream().anyMatch(LogRollbackException.class::isInstance);
    }

    /** Adds the remedy for a member whose disk has lost data, and that cannot get the data from a peer by itself. */
    StartupException withRestoreAdvice() {
        return new StartupException(
                getMessage() + "; the files are damaged, or were copied while the member was writing. Move the data"
                        + " directory aside. Then, if other members have the data,"
                        + " start this member with all of them in"
                        + " --initial-cluster. Otherwise restore a backup with"
                        + " \"actdutl snapshot restore\", or a copy that"
                        + " was taken while the member was stopped, or save the intact data with"
                        + " \"actdutl salvage --data-dir DIR --output-dir NEW_DIR\"",
                this);
    }

    /** Returns whether the member was told to stop before it was ready, which is no failure. */
    public boolean isStop() {
        return getCause() instanceof CancellationException;
    }

    static StartupException stopped() {
        return new StartupException("the member was stopped while starting", new CancellationException());
    }

    static StartupException because(Throwable failure) {
        if (failure instanceof CompletionException && failure.getCause() != null) return because(failure.getCause());
        return failure instanceof StartupException same ? same : new StartupException(reason(failure), failure);
    }

    /** Returns the failure's message, followed by the message of each cause that it does not already contain. */
    public static String reason(Throwable failure) {
        var text = new StringBuilder(String.valueOf(failure.getMessage()));
        for (var cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            var reason = cause.getMessage();
            if (reason != null && text.indexOf(reason) < 0) text.append(": ").append(reason);
        }
        return text.toString();
    }
}
