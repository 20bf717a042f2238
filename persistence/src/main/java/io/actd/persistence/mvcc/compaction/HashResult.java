package io.actd.persistence.mvcc.compaction;

import io.actd.protocol.EtcdError;
import org.jspecify.annotations.Nullable;

/** The result of HashKV; {@code error} is null on success. */
public record HashResult(
        @Nullable EtcdError error, int hash, long compactRevision, long hashRevision, long storeRevision) {
    /** Returns a copy for a later revision of the store. */
    public HashResult at(long newStoreRevision) {
        return new HashResult(error, hash, compactRevision, hashRevision, newStoreRevision);
    }
}
