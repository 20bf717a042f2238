package io.actd.persistence.backend;

/**
 * Thrown by calls to an engine that closes or is closed. If the store was replaced meanwhile, the same read works on the new
 * store.
 */
public final class BackendClosedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public BackendClosedException() {
        super("the backend is closed");
    }
}
