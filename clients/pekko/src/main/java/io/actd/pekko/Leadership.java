package io.actd.pekko;

import io.actd.client.recipes.LockHandle;

/**
 * What {@link ActdBehaviors#withLeadership} tells an actor. The two events alternate, starting with {@link Acquired}.
 */
public sealed interface Leadership {
    /**
     * The actor is the leader.
     *
     * @param handle provides the fencing token and the condition that guards the leader's writes; to resign, stop the
     *     actor instead of closing the handle
     */
    record Acquired(LockHandle handle) implements Leadership {}

    /** The actor must stop acting as the leader, because its session is lost or its actor system is shutting down. */
    record Lost() implements Leadership {}
}
