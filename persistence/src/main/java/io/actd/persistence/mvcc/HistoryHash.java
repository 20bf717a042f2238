package io.actd.persistence.mvcc;

/** The hash of HashKV over rows given in ascending order, by what the index knows of them (spec FM-75). */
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

    void add(byte[] rowKey, byte[] row) {
        long main = RevisionKeys.main(rowKey);
        int sub = RevisionKeys.sub(rowKey);
        boolean tombstone = RevisionKeys.isTombstone(rowKey);
        var history = index.get(KeyValueDecoder.key(row));
        // A row the compaction has not come to yet counts as gone.
        if (main <= compactedRevision) {
            boolean stays = history != null
                    && history.isNewestAt(compactedRevision, main, sub)
                    && (!tombstone || main == compactedRevision);
            if (!stays) return;
        }
        hash.add(rowKey, row, history != null && history.isNewestAt(revision, main, sub) && !tombstone);
    }

    int value() {
        return hash.value();
    }
}
