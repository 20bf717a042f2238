package io.actd.multijvm.load;

import io.actd.multijvm.client.EtcdClient;

/** A member as its clients see it. */
public interface ServerEndpoint {
    /** A new connection whose calls fail within a few seconds, for a thread of its own. */
    EtcdClient connect();

    /** Names the member and its data. The name changes when a test wipes the data: a member may then answer older state. */
    String identity();
}
