package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import java.util.zip.CRC32C;

/**
 * Computes HashKV by reading the records of a file in ascending order (spec MT-15, FM-75). An open store uses {@link IncrementalHash}.
 *
 * <p>The specification defines the set <i>keep</i>: for every key, its newest change at or below the hashed revision,
 * unless that is a tombstone. If the set is empty, no record is skipped for being absent from it.
 */
final class KvHash {
    private final CRC32C crc = new CRC32C();
    private final KeyIndex index;
    private final long revision;
    private final long compactRevision;
    private final boolean keepIsEmpty;

    KvHash(KeyIndex index, long revision, long compactRevision) {
        this.index = index;
        this.revision = revision;
        this.compactRevision = compactRevision;
        this.keepIsEmpty = index.all().count(revision) == 0;
        crc.update(Bucket.KEY.etcdName());
    }

    /** Adds the next record, unless an unfinished compaction is going to delete it. */
    void add(byte[] key, byte[] value) {
        long main = RevisionKeys.main(key);
        if (main <= compactRevision) {
            var history = RevisionKeys.isTombstone(key) ? null : index.get(KeyValueDecoder.key(value));
            if (history == null
                    || !history.isNewestAt(keepIsEmpty ? compactRevision : revision, main, RevisionKeys.sub(key)))
                return;
        }
        crc.update(key);
        crc.update(value);
    }

    int value() {
        return (int) crc.getValue();
    }
}
