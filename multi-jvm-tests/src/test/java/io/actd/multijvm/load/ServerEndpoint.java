package io.actd.multijvm.load;

import io.actd.multijvm.client.EtcdClient;

/** A member as its clients see it. */
public interface ServerEndpoint {
    /** A new connection whose calls fail within a few seconds, for a thread of its own. */
    EtcdClient connect();

    /**
     * Identifies the member and its data. It changes when a test wipes the data, because the member may then serve
     * older state.
     */
    String identity();
}
