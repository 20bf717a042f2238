package io.actd.client;

/** The store rejected a request or did not respond. Subclasses cover the cases that applications handle differently. */
public class StoreException extends RuntimeException {
    private final String status;

    /**
     * Creates the exception; only the client does so.
     *
     * @param message etcd's text, e.g. {@code etcdserver: request is too large}
     * @param status name of the gRPC status, e.g. {@code INVALID_ARGUMENT}
     */
    public StoreException(String message, String status) {
        super(message);
        this.status = status;
    }

    /** The name of the gRPC status code, e.g. {@code INVALID_ARGUMENT}. */
    public final String status() {
        return status;
    }
}
