package io.actd.persistence.mvcc;

/** Computes HashKV over records in ascending order, using the index to decide which of them count (spec FM-75). */
final class HistoryHash {
    private final KeyIndex index;
    private final long revision;
    private final long compactedRevision;
    private final KvHash hash;

    HistoryHash(KeyIndex index, long revision, long compactedRevision) {
        this.index = index;
        this.revision = revision;
        this.compactedRevision = compactedRevision;
        this.hash = new KvHash(compactedRevision, !index.anyLiveAt(revision));
    }

    void add(byte[] recordKey, byte[] record) {
        long main = RevisionKeys.main(recordKey);
        int sub = RevisionKeys.sub(recordKey);
        boolean tombstone = RevisionKeys.isTombstone(recordKey);
        var history = index.get(KeyValueDecoder.key(record));
        // A record that the compaction has not reached yet counts as deleted.
        if (main <= compactedRevision) {
            boolean isRetained = history != null
                    && history.isNewestAt(compactedRevision, main, sub)
                    && (!tombstone || main == compactedRevision);
            if (!isRetained) return;
        }
        hash.add(recordKey, record, history != null && history.isNewestAt(revision, main, sub) && !tombstone);
    }

    int value() {
        return hash.value();
    }
}
