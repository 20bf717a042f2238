package io.actd.requests.scheduler;

/**
 * The call on whose behalf a task waits. The methods are called only if it has to wait, on any thread, and must be
 * quick.
 */
public interface Requester {
    /** Returns a requester without a deadline that never goes away. */
    static Requester of(Flow flow) {
        return () -> flow;
    }

    /** Returns the flow in which the task waits, and which is charged for it. */
    Flow flow();

    /** Returns the time until the client's deadline; {@link Long#MAX_VALUE} if there is none. */
    default long remainingNanos() {
        return Long.MAX_VALUE;
    }

    /** Returns whether nobody waits for the response any more. */
    default boolean isAbandoned() {
        return false;
    }

    /** Records how long a task has been queued. */
    default void onDequeued(long waitedNanos) {}
}
