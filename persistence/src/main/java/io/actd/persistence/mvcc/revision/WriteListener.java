package io.actd.persistence.mvcc.revision;

import com.google.protobuf.ByteString;
import io.actd.protocol.ExtensionApi;

/**
 * Follows the changes to the keys of a store. A write calls it on the writer thread, before the key index has the
 * change.
 */
@ExtensionApi
public interface WriteListener {
    /** Reports that a key is about to get a value of this length. */
    void onPut(ByteString key, int valueBytes);

    /**
     * Reports that a key is about to be deleted.
     *
     * @param leaseEnded whether the key is deleted because its lease has expired or was revoked
     */
    void onDelete(ByteString key, long revision, boolean leaseEnded);

    /** Reports that the revision with the preceding changes is complete. */
    void onCommit();

    /** Reports that the compacted revision has advanced. */
    void onCompacted(long revision);

    /**
     * Returns what a checkpoint of the store should remember about the changes up to this revision, in at most a few
     * hundred kilobytes. It runs on another thread, while later changes are reported.
     */
    default byte[] save(long revision) {
        return new byte[0];
    }

    /**
     * Takes the result of {@link #save} when a store is loaded from a checkpoint. Only the later changes are then
     * reported.
     */
    default void restore(byte[] saved) {}

    /**
     * Returns whether {@link #onCompacted} visits keys, so that a compaction takes long to apply. Any thread may call
     * this.
     */
    default boolean scansOnCompaction() {
        return false;
    }
}
