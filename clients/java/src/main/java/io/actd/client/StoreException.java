package io.actd.client;

/** The store refused a request, or did not answer. Subclasses exist for the cases that programs handle differently. */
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

    /** Name of the gRPC status that came with it, e.g. {@code INVALID_ARGUMENT}. */
    public final String status() {
        return status;
    }
}
