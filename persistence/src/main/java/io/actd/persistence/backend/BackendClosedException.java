package io.actd.persistence.backend;

/**
 * Thrown by a backend that is closing or closed. If a snapshot has replaced the store, the read can be retried on the
 * new store.
 */
public final class BackendClosedException extends IllegalStateException {
    public BackendClosedException() {
        super("the backend is closed");
    }
}
