package io.actd.actors.bootstrap;

/**
 * The {@link StartProtocol} has found that this process cannot become or remain a member. The message is for the
 * operator.
 */
public final class StartRejectedException extends RuntimeException {
    private final StartProtocol.Stop.Cause kind;

    /** Creates the exception for this decision. */
    public StartRejectedException(StartProtocol.Stop stop) {
        super(stop.reason());
        this.kind = stop.cause();
    }

    /** Returns the cause of the rejection, which determines what the process does next. */
    public StartProtocol.Stop.Cause kind() {
        return kind;
    }
}
