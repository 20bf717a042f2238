package io.actd.persistence.mvcc.read;

import io.actd.protocol.ExtensionApi;

/** Thrown if a compaction may have deleted records that a read still needs. */
@ExtensionApi
public final class ReadCompactedException extends RuntimeException {
    public ReadCompactedException(long revision) {
        super("a compaction has invalidated a read at revision " + revision, null, false, false);
    }
}
