package io.actd.persistence.state.deduplication;

import io.actd.protocol.api.InternalRaftRequest;

/** The results that are kept for writes with a request ID. Thread-safe. */
public interface RequestView {
    /** Returns whether a result is kept for the command's user and request ID. Blocking I/O. */
    boolean hasResult(InternalRaftRequest command);

    /** Returns the size of the kept results, in bytes. */
    long sizeBytes();

    /** Returns the number of retries that got a kept result since the store was loaded. */
    long replays();

    /** Returns the number of IDs that were too old, in the future or reused since the store was loaded. */
    long rejections();
}
