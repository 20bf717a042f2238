package io.actd.persistence.mvcc;

import io.actd.protocol.mvcc.KeyValue;
import java.util.List;

/**
 * Visits the keys of a range in ascending order, for a reader that decides from the index which values it needs. It also visits the
 * keys that are deleted but not compacted yet, so that the reader can bound its work. Not thread-safe.
 *
 * @see ReadTxn#keys
 */
public final class KeyCursor {
    private final ReadTxn txn;
    private final ReadRevision revision;
    private final KeySlice.Cursor keys;
    private RangeSelection selected = new RangeSelection();

    /** The position of the current key-value in the history of its key; -1 if the key does not exist. */
    private int position;

    KeyCursor(ReadTxn txn, KeyRange range) {
        this.txn = txn;
        this.revision = ReadRevision.of(txn.oldestRevision);
        this.keys = txn.store.index.slice(range).ascending();
    }

    /** Moves to the next key. Returns false at the end of the range. */
    public boolean next() {
        if (!keys.next()) return false;
        position = revision.liveIn(keys.history());
        return true;
    }

    /** Returns the current key. The caller must not change the array. */
    public byte[] key() {
        return keys.key();
    }

    /** Returns whether the current key exists at the revision of the transaction. */
    public boolean exists() {
        return position >= 0;
    }

    /** Returns the size of the current key-value in bytes. The key must exist. */
    public long recordBytes() {
        return keys.history().recordBytes(position);
    }

    /** Adds the current key-value to those that {@link #readSelected} returns next. The key must exist. */
    public void select() {
        selected.add(keys.history(), position);
    }

    /**
     * Returns the key-values that were selected since the last call, in order. Blocking I/O.
     *
     * @throws ReadCompactedException if a compaction may have removed a key or a value that the cursor has passed
     */
    public List<KeyValue> readSelected() {
        var keyValues = txn.fetch(selected);
        selected = new RangeSelection();
        return keyValues;
    }
}
