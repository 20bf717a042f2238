package io.actd.client;

/** A write got no answer. The store may have done it, or may still do it. Read before you write again. */
public final class OutcomeUnknownException extends StoreException {
    OutcomeUnknownException(String message, String status) {
        super(message, status);
    }
}
