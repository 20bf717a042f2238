package io.actd.actors.supervision;

import com.google.common.base.Throwables;
import java.io.IOException;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.Terminated;

/** An actor that a member needs has terminated. */
public final class ActorFailedException extends IllegalStateException {
    private final boolean recoverable;

    /**
     * Names the actor, and takes the cause if the signal has one.
     *
     * @param recoverable whether the member can rebuild the state of this actor by opening its files again
     */
    public ActorFailedException(Terminated signal, boolean recoverable) {
        super(
                "actor " + signal.getRef().path().name() + " terminated",
                signal instanceof ChildFailed failed ? failed.getCause() : null);
        this.recoverable = recoverable;
    }

    /**
     * Returns whether the member may open its files again. After an I/O error or a broken invariant it cannot trust
     * them.
     */
    public boolean allowsReopening() {
        return Throwables.getCausalChain(this).stream()
                .noneMatch(cause -> cause instanceof Error
                        || cause instanceof IOException
                        || (cause instanceof ActorFailedException failed && !failed.recoverable));
    }
}
