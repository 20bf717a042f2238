package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;

/** Follows the size of every key that a store's writes change. Called on the writer thread. */
public interface SizeListener {
    /** A key is put or deleted, which adds {@code added} to its history. */
    void onChange(ByteString key, LiveSize before, LiveSize after, HistorySize added);

    /** The write that made the changes so far is complete. */
    void onCommit();

    /** The compacted revision has advanced. */
    void onCompacted();
}
