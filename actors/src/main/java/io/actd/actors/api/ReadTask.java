package io.actd.actors.api;

import io.actd.protocol.EtcdError;

/** A read that waits until its index is applied. Exactly one of the two methods is called, once; neither may throw. */
public interface ReadTask {
    /** The applied state is fresh enough: read it. Runs on a dispatcher thread and may take as long as the read. */
    void run();

    /** The read can not be served; must not block. */
    void reject(EtcdError error);
}
