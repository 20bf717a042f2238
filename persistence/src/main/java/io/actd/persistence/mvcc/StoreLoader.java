package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Rebuilds the index from the rows, which arrive in order of revision (spec FM-66). */
final class StoreLoader {
    private final IndexBuilder index;
    // Leases of live pairs that have one.
    private final PackedKeyMap leases = new PackedKeyMap();
    private long lastMain;
    private long rows;
    private long rowBytes;

    /** @param sortBytes memory for sorting the keys; once it is used up, loading goes on more slowly */
    StoreLoader(long sortBytes) {
        this.index = new IndexBuilder(sortBytes);
    }

    void add(byte[] rowKey, byte[] row) {
        lastMain = RevisionKeys.main(rowKey);
        rows++;
        rowBytes += rowKey.length + row.length;
        var head = KeyValueDecoder.head(row);
        // --bump-revision leaves a row without value, which is a revision but has no key.
        if (head.key().length == 0) return;
        int bytes = RevisionKeys.isTombstone(rowKey) ? 0 : row.length;
        index.add(new IndexBuilder.Change(
                head.key(), lastMain, RevisionKeys.sub(rowKey), bytes, head.createRevision(), head.version()));
        if (head.lease() != 0 || leases.size() > 0) leases.put(head.key(), head.lease());
    }

    void tell(MvccStore.LeasedPairs pairs) {
        leases.drain((key, lease) -> pairs.pair(ByteString.copyFrom(key), lease));
    }

    /** Once, after the last row. */
    KeyIndex index() {
        return index.build();
    }

    long lastMain() {
        return lastMain;
    }

    long rows() {
        return rows;
    }

    long rowBytes() {
        return rowBytes;
    }

    /** The revision a row of bucket {@code meta} marks, -1 if there is none (spec FM-68). */
    static long marked(byte @Nullable [] row) {
        return row == null ? -1 : RevisionKeys.main(row);
    }
}
