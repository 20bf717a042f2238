package io.actd.persistence.mvcc.read;

import java.io.Serial;

/** A {@link StoreReader#cachedRead} needs a record that is not cached, or is large. Has no stack trace. */
public final class CacheMissException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    CacheMissException() {
        super(null, null, false, false);
    }
}
