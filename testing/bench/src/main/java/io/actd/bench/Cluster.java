package io.actd.bench;

import io.actd.testkit.ExternalMember;
import java.time.Duration;

/** Three running members of actd, etcd or ZooKeeper, which are identified by their index. */
interface Cluster {
    int SIZE = 3;

    /** The deadline of a request. */
    Duration DEADLINE = Duration.ofSeconds(10);

    /** A connection to one member for many threads. A call waits for its response, and throws if it fails. */
    interface Client extends AutoCloseable {
        void write(byte[] value) throws Exception;

        void read() throws Exception;

        @Override
        void close();
    }

    String name();

    ExternalMember process(int member);

    /** Waits until there is a leader. All members must be healthy. */
    int leader();

    /** The term or the epoch that this member knows. */
    long term(int member);

    void awaitServing(int member);

    Client connect(int member);
}
