package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads key-values at one revision: looks up their revisions in the index, then fetches the records. Thread-safe. */
final class RangeReader {

    private final KeyIndex index;
    private final KeyValueReader keyValueReader;

    RangeReader(KeyIndex index, KeyValueReader keyValueReader) {
        this.index = index;
        this.keyValueReader = keyValueReader;
    }

    /**
     * Like {@link MvccStore#range}, at a revision that was readable when the read began.
     *
     * @return null if a record is missing, which only a concurrent compaction can explain
     */
    @Nullable
    RangeResult read(KeyRange range, long revision, long limit, long storeRevision) {
        return range.isSingle()
                ? readSingle(range.key(), revision, limit, storeRevision)
                : readMany(range, revision, limit, storeRevision);
    }

    private @Nullable RangeResult readSingle(ByteString key, long revision, long limit, long storeRevision) {
        var history = index.get(key.toByteArray());
        int at = history == null ? -1 : history.find(revision);
        if (history == null || at < 0 || history.isTombstone(at)) {
            return new RangeResult(null, storeRevision, 0, List.of());
        }
        if (limit < 0) return new RangeResult(null, storeRevision, 1, List.of());
        var selection = new RangeSelection();
        selection.add(history, at);
        var kvs = keyValueReader.getAll(selection);
        return kvs == null ? null : new RangeResult(null, storeRevision, 1, kvs);
    }

    private @Nullable RangeResult readMany(KeyRange range, long revision, long limit, long storeRevision) {
        var slice = index.slice(range);
        var selection = new RangeSelection();
        long max = limit == 0 ? Integer.MAX_VALUE : limit;
        for (var keys = slice.ascending(); selection.size() < max && keys.next(); ) {
            var history = keys.history();
            int at = history.find(revision);
            if (at >= 0 && !history.isTombstone(at)) selection.add(history, at);
        }
        long count = selection.size() < max ? selection.size() : slice.count(revision);
        var kvs = keyValueReader.getAll(selection);
        return kvs == null ? null : new RangeResult(null, storeRevision, count, kvs);
    }
}
