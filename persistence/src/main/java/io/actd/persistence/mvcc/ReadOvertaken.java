package io.actd.persistence.mvcc;

import java.io.Serial;

/** A compaction has removed rows that a long read still needed. */
public final class ReadOvertaken extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    ReadOvertaken(long revision) {
        super("a compaction has overtaken a read at revision " + revision, null, false, false);
    }
}
