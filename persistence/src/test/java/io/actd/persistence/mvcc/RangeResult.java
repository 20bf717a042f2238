package io.actd.persistence.mvcc;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A range of a store, read in small pages. {@code error} is null if its revision is available. */
public record RangeResult(@Nullable EtcdError error, long storeRevision, long count, List<KeyValue> kvs) {
    /**
     * Reads optimistically, and again if a compaction intervenes.
     *
     * @param atRevision 0 or less for the current revision
     * @param limit 0 for no limit, -1 to only count
     */
    public static RangeResult read(MvccStore store, KeyRange range, long atRevision, long limit) {
        var error = store.checkRevision(atRevision);
        long current = store.revision();
        if (error != null) return new RangeResult(error, current, 0, List.of());
        long at = atRevision > 0 ? atRevision : current;
        var pages = store.reader().optimisticRead(at).range(range, ReadRevision.of(at), false);
        var kvs = new ArrayList<KeyValue>();
        try {
            while (kvs.addAll(pages.next(limit == 0 ? Long.MAX_VALUE : limit, 200))) {}
            return new RangeResult(null, current, pages.count(), kvs);
        } catch (ReadCompactedException e) {
            return read(store, range, atRevision, limit);
        }
    }
}
