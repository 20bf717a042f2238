package io.actd.persistence.mvcc.read;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads at one revision or later ones. Each read is validated afterwards, and throws {@link ReadCompactedException} if
 * a compaction may have removed a part of its result. Thread-safe.
 *
 * @see StoreReader#read
 * @see StoreReader#optimisticRead
 */
public final class ReadTxn implements AutoCloseable {
    final StoreReader reader;
    final long oldestRevision;
    private final boolean cachedOnly;
    /** Whether compactions wait for this transaction. Cleared before one of them deletes anything. */
    private volatile boolean pinned;

    ReadTxn(StoreReader reader, long oldestRevision, boolean cachedOnly) {
        this.cachedOnly = cachedOnly;
        this.reader = reader;
        this.oldestRevision = oldestRevision;
    }

    /** Makes compactions wait for this transaction, unless one has passed its revision already. */
    void pin() {
        pinned = true;
        reader.openReads.register(this);
        if (isCompacted()) close();
    }

    /**
     * Returns the key-values of a range. Reads nothing yet.
     *
     * @param revision not older than the revision for which this transaction was opened
     * @param descending from the last key to the first
     */
    public PagedRange range(KeyRange range, ReadRevision revision, boolean descending) {
        return new PagedRange(this, range, revision, descending);
    }

    /** Returns a key-value at the oldest revision, or null if the key is absent. Blocking I/O. */
    public @Nullable KeyValue get(ByteString key) {
        var page = range(KeyRange.of(key, ByteString.EMPTY), ReadRevision.of(oldestRevision), false)
                .next(1);
        return page.isEmpty() ? null : page.getFirst();
    }

    /** Returns the number of keys in a range at the oldest revision. Reads only the index. */
    public long count(KeyRange range) {
        return validated(reader.index.slice(range).count(oldestRevision));
    }

    /** Returns the selected key-values in order. Blocking I/O. */
    public List<KeyValue> fetch(RangeSelection selection) {
        return validated(reader.records.getAll(selection, cachedOnly));
    }

    /**
     * Like {@link #fetch}, for the repeated protobuf field with this number. The records are read when it is written.
     */
    public Encoding encode(int field, RangeSelection selection) {
        long bytes = 0;
        for (int i = 0; i < selection.size(); i++) bytes += PagedRange.Size.fieldBytesOf(selection.recordBytes(i));
        return validated(new Encoding(
                Math.toIntExact(bytes), buffer -> validated(reader.records.writeAll(selection, field, buffer))));
    }

    /**
     * Returns the result of a read if it is valid. Null stands for a missing record, which only a compaction can
     * explain.
     */
    <T> T validated(@Nullable T result) {
        if (pinned) reader.openReads.touch(this);
        else if (isCompacted()) throw new ReadCompactedException(oldestRevision);
        if (result != null) return result;
        var damage = reader.records.backend().damage();
        throw damage.reportTableDamage("the index refers to a missing record, read at revision " + oldestRevision);
    }

    private boolean isCompacted() {
        return oldestRevision < reader.compactedRevision.getAsLong();
    }

    /** Lets compactions proceed. Later reads are optimistic. */
    @Override
    public void close() {
        if (!pinned) return;
        pinned = false;
        reader.openReads.unregister(this);
    }
}
