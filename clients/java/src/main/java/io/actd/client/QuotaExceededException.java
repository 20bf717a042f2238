package io.actd.client;

/** A write would have exceeded the quota of a prefix, which the message names. Nothing was written. */
public final class QuotaExceededException extends StoreException {
    QuotaExceededException(String message, String status) {
        super(message, status);
    }
}
