package io.actd.client;

/** The lease has expired or was revoked, and its keys are deleted. */
public final class LeaseNotFoundException extends StoreException {
    LeaseNotFoundException(String message, String status) {
        super(message, status);
    }
}
