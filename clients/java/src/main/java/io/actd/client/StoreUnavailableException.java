package io.actd.client;

/** No endpoint responded in time. Nothing was written. */
public final class StoreUnavailableException extends StoreException {
    StoreUnavailableException(String message, String status) {
        super(message, status);
    }
}
