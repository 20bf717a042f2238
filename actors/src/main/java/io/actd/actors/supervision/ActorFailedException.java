package io.actd.actors.supervision;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.util.Set;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.Terminated;

/** An actor that a member needs has terminated. */
public final class ActorFailedException extends IllegalStateException {
    /** These actors are not restarted alone, but a member can rebuild their state from its files. */
    private static final Set<String> RECOVERABLE =
            Set.of("start-driver", "raft-node", "applier", "wal-reader", "snapshot-receiver");

    private final String actor;

    /** Names the actor, and takes the cause if the signal has one. */
    public ActorFailedException(Terminated signal) {
        super(
                "actor " + signal.getRef().path().name() + " terminated",
                signal instanceof ChildFailed failed ? failed.getCause() : null);
        this.actor = signal.getRef().path().name();
    }

    /** Returns whether the member may open its files again. After an I/O error or a broken invariant it cannot trust them. */
    public boolean allowsReopening() {
        return Throwables.getCausalChain(this).stream()
                .noneMatch(cause -> cause instanceof Error
                        || cause instanceof IOException
                        || (cause instanceof ActorFailedException failed && !RECOVERABLE.contains(failed.actor)));
    }
}
