package io.actd.client;

/** The user lacks the permission, or the credentials are wrong or missing. */
public final class AccessDeniedException extends StoreException {
    AccessDeniedException(String message, String status) {
        super(message, status);
    }
}
