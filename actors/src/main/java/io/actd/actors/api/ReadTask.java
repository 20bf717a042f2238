package io.actd.actors.api;

import io.actd.protocol.EtcdError;

/** A read that waits until its index is applied. Exactly one of the two methods is called, once; neither may throw. */
public interface ReadTask {
    /**
     * Performs the read against a sufficiently fresh state. Runs on a dispatcher thread and may take as long as it
     * needs.
     */
    void run();

    /** Reports that the read cannot be served. Must not block. */
    void reject(EtcdError error);
}
