package io.actd.client;

/**
 * A write got no response. The store may have applied it, or may still apply it. Read the key before you retry.
 *
 * <p>With actd, a put, delete or transaction fails in this way only when its timeout has passed, or when the cluster no
 * longer has the result of an earlier attempt. With etcd, it fails as soon as a response is lost.
 */
public final class OutcomeUnknownException extends StoreException {
    OutcomeUnknownException(String message, String status) {
        super(message, status);
    }
}
