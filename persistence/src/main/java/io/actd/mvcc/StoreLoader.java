package io.actd.mvcc;

import com.google.protobuf.ByteString;
import io.actd.backend.BufferedBackend;
import io.actd.environment.engine.Bucket;
import java.util.Arrays;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Rebuilds the index from the rows, which arrive in order of revision (spec FM-66). */
final class StoreLoader {
    private final KeyIndex index = new KeyIndex();
    // Leases of live pairs that have one.
    private final TreeMap<byte[], Long> leases = new TreeMap<>(Arrays::compareUnsigned);
    private long lastMain;
    private long rows;
    private long rowBytes;

    void load(BufferedBackend backend) {
        try (var rows = backend.scan(Bucket.KEY, RowKeys.start(0), null)) {
            while (rows.next()) add(rows.key(), rows.value());
        }
    }

    void add(byte[] rowKey, byte[] row) {
        lastMain = RowKeys.main(rowKey);
        rows++;
        rowBytes += rowKey.length + row.length;
        var head = Pairs.head(row);
        // --bump-revision leaves a row without value, which is a revision but has no key.
        if (head.key().length == 0) return;
        int sub = RowKeys.sub(rowKey);
        boolean deleted = RowKeys.isTombstone(rowKey);
        index.change(head.key(), known -> {
            if (deleted) return known == null ? KeyHistory.deletedBefore(lastMain, sub) : known.deleted(lastMain, sub);
            return known == null
                    ? KeyHistory.loaded(lastMain, sub, row.length, head.createRevision(), head.version())
                    : known.putLoaded(lastMain, sub, row.length, head.createRevision(), head.version());
        });
        if (head.lease() != 0) {
            leases.put(head.key(), head.lease());
        } else if (!leases.isEmpty()) {
            leases.remove(head.key());
        }
    }

    /** Tells all live pairs and returns how many there are. */
    long tell(MvccStore.LivePairs livePairs) {
        long live = 0;
        for (var keys = index.all().ascending(); keys.next(); ) {
            if (!keys.history().isLive()) continue;
            live++;
            Long lease = leases.isEmpty() ? null : leases.get(keys.key());
            livePairs.pair(ByteString.copyFrom(keys.key()), lease == null ? 0 : lease);
        }
        return live;
    }

    KeyIndex index() {
        return index;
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
        return row == null ? -1 : RowKeys.main(row);
    }
}
