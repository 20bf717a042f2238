package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Session;
import io.actd.client.Store;

/**
 * A lock for many readers or one writer. Readers that arrive after a waiting writer queue behind it, so writers do not
 * starve.
 */
public final class InterProcessReadWriteLock {
    private final WaitQueue waitQueue;
    private final String path;

    /** The lock named {@code path}. */
    public InterProcessReadWriteLock(Store store, Session session, String path) {
        this.waitQueue = new WaitQueue(store, session);
        this.path = requireNonNull(path, "path");
    }

    /** The lock for reading, shared with other readers. */
    public InterProcessLock readLock() {
        return timeout -> waitQueue.acquire(path + "/read/", "", path + "/write/", timeout);
    }

    /** The exclusive lock for writing. */
    public InterProcessLock writeLock() {
        return timeout -> waitQueue.acquire(path + "/write/", "", path + "/", timeout);
    }
}
