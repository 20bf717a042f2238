package io.actd.client;

/** A write got no response. The store may have applied it, or may still apply it. Read the key before you retry. */
public final class OutcomeUnknownException extends StoreException {
    OutcomeUnknownException(String message, String status) {
        super(message, status);
    }
}
