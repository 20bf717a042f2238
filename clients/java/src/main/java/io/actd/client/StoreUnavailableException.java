package io.actd.client;

/** No endpoint responded in time, or overload or a rate limit lasted until the timeout. Nothing was written. */
public final class StoreUnavailableException extends StoreException {
    StoreUnavailableException(String message, String status) {
        super(message, status);
    }
}
