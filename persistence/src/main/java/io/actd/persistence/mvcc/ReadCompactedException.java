package io.actd.persistence.mvcc;

import java.io.Serial;

/** Thrown if a compaction may have deleted records that a read still needs. */
public final class ReadCompactedException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    public ReadCompactedException(long revision) {
        super("a compaction has invalidated a read at revision " + revision, null, false, false);
    }
}
