package io.actd.persistence.mvcc.read;

/** A {@link StoreReader#cachedRead} needs a record that is not cached, or is large. Has no stack trace. */
public final class CacheMissException extends RuntimeException {
    CacheMissException() {
        super(null, null, false, false);
    }
}
