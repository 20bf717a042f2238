package io.actd.persistence.mvcc;

import java.io.Serial;

/** A compaction has removed rows that a long read still needed. */
public final class ReadCompactedException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    ReadCompactedException(long revision) {
        super("a compaction has overtaken a read at revision " + revision, null, false, false);
    }
}
