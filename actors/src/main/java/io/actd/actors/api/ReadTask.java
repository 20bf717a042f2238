package io.actd.actors.api;

import io.actd.actors.dispatch.EventLoop;
import io.actd.protocol.EtcdError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A read that waits until its index is applied. Exactly one of the two methods is called, once; neither may throw. */
public interface ReadTask {
    /** The member that has forwarded a request to the leader, and its term at that time. */
    record Origin(long peer, long term) {
        /** The origin of a request from a client of this member. */
        public static final Origin LOCAL = new Origin(0, 0);
    }

    /**
     * Performs the read against a sufficiently fresh state. Runs on a dispatcher or its {@link #eventLoop}, and must
     * not block.
     */
    void run();

    /** Reports that the read cannot be served. Must not block. */
    void reject(EtcdError error);

    /**
     * Returns the IDs of leases if the read depends only on the requests that grant and revoke them; null if it depends
     * on all entries. The leader runs such a read without waiting for other entries to be applied.
     */
    default @Nullable List<Long> leaseIds() {
        return null;
    }

    /** Returns where the request behind this read comes from. It may save the leader a round of heartbeats (ADR 7). */
    default Origin origin() {
        return Origin.LOCAL;
    }

    /** Returns the event loop that sends the response, on which the read may run as well; null if there is none. */
    default @Nullable EventLoop eventLoop() {
        return null;
    }
}
