package io.actd.client;

/** The lease has ended, and its keys are gone. */
public final class LeaseNotFoundException extends StoreException {
    LeaseNotFoundException(String message, String status) {
        super(message, status);
    }
}
