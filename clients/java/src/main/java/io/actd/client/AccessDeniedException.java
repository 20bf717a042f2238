package io.actd.client;

/** The user may not do this, or the name or password is wrong or missing. */
public final class AccessDeniedException extends StoreException {
    AccessDeniedException(String message, String status) {
        super(message, status);
    }
}
