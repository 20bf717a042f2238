package io.actd.requests.scheduler;

/** The call on whose behalf a task waits. The methods are called only if it has to wait, on any thread, and must be quick. */
public interface Requester {
    /** Returns a requester without a deadline that never goes away. */
    static Requester of(Flow flow) {
        return new Requester() {
            @Override
            public Flow flow() {
                return flow;
            }

            @Override
            public long remainingNanos() {
                return Long.MAX_VALUE;
            }

            @Override
            public boolean isAbandoned() {
                return false;
            }

            @Override
            public void onDequeued(long waitedNanos) {}
        };
    }

    Flow flow();

    /** Returns the time until the client's deadline; {@link Long#MAX_VALUE} if there is none. */
    long remainingNanos();

    /** Returns whether nobody waits for the response any more. */
    boolean isAbandoned();

    /** Records how long a task has been queued. */
    void onDequeued(long waitedNanos);
}
