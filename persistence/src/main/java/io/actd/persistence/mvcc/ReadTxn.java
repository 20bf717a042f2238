package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads at one revision or later ones. Each read is validated afterwards, and throws {@link ReadCompactedException} if
 * a compaction may have removed a part of its result. Thread-safe.
 *
 * @see MvccStore#read
 * @see MvccStore#optimisticRead
 */
public final class ReadTxn implements AutoCloseable {
    final MvccStore store;
    final long oldestRevision;
    private final boolean cachedOnly;
    /** Whether compactions wait for this transaction. Cleared before one of them deletes anything. */
    private volatile boolean pinned;

    ReadTxn(MvccStore store, long oldestRevision, boolean cachedOnly) {
        this.cachedOnly = cachedOnly;
        this.store = store;
        this.oldestRevision = oldestRevision;
    }

    /** Makes compactions wait for this transaction, unless one has passed its revision already. */
    void pin() {
        pinned = true;
        store.openReads.register(this);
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
    @Nullable
    KeyValue get(ByteString key) {
        var page = range(KeyRange.of(key, ByteString.EMPTY), ReadRevision.of(oldestRevision), false)
                .next(1);
        return page.isEmpty() ? null : page.getFirst();
    }

    /** Returns the selected key-values in order. Blocking I/O. */
    public List<KeyValue> fetch(RangeSelection selection) {
        return validated(store.records.getAll(selection, cachedOnly));
    }

    /** Like {@link #fetch}, for the repeated protobuf field with this number. The records are read when it is written. */
    public Encoding encode(int field, RangeSelection selection) {
        long bytes = 0;
        for (int i = 0; i < selection.size(); i++) bytes += PagedRange.Size.fieldBytesOf(selection.recordBytes(i));
        return validated(new Encoding(
                Math.toIntExact(bytes), buffer -> validated(store.records.writeAll(selection, field, buffer))));
    }

    /** Returns the result of a read if it is valid. Null stands for a missing record, which only a compaction can explain. */
    <T> T validated(@Nullable T result) {
        if (pinned) store.openReads.touch(this);
        else if (isCompacted()) throw new ReadCompactedException(oldestRevision);
        if (result != null) return result;
        throw store.damage()
                .reportTableDamage("the index refers to a missing record, read at revision " + oldestRevision);
    }

    private boolean isCompacted() {
        return oldestRevision < store.compactedRevision();
    }

    /** Lets compactions proceed. Later reads are optimistic. */
    @Override
    public void close() {
        if (!pinned) return;
        pinned = false;
        store.openReads.unregister(this);
    }
}
