package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Rebuilds the key index from the records, which arrive in revision order (spec FM-66). */
final class StoreLoader {
    private final IndexBuilder index;
    // The lease of each live key that has one.
    private final PackedKeyMap leases = new PackedKeyMap();
    final List<WriteListener> listeners;
    private long lastMain;
    private long records;
    private long recordBytes;

    /**
     * Creates a loader.
     *
     * @param sortBytes the memory for sorting keys; once it is used up, loading continues more slowly
     */
    StoreLoader(long sortBytes, List<WriteListener> listeners) {
        this.listeners = listeners;
        this.index = new IndexBuilder(sortBytes);
    }

    void add(byte[] recordKey, byte[] record) {
        if (RevisionKeys.main(recordKey) != lastMain) listeners.forEach(WriteListener::onCommit);
        lastMain = RevisionKeys.main(recordKey);
        records++;
        recordBytes += recordKey.length + record.length;
        var metadata = KeyValueDecoder.metadata(record);
        // --bump-revision leaves a placeholder record, which has a revision but no key.
        if (metadata.key().length == 0) return;
        int bytes = RevisionKeys.isTombstone(recordKey) ? 0 : record.length;
        index.add(new IndexBuilder.Change(
                metadata.key(),
                lastMain,
                RevisionKeys.sub(recordKey),
                bytes,
                metadata.key().length + metadata.valueBytes(),
                metadata.createRevision(),
                metadata.version()));
        long formerLease =
                metadata.lease() != 0 || leases.size() > 0 ? leases.put(metadata.key(), metadata.lease()) : 0;
        var key = UnsafeByteOperations.unsafeWrap(metadata.key());
        for (var listener : listeners) {
            // A tombstone does not say why the key was deleted. If the key had a lease, that lease has probably ended.
            if (RevisionKeys.isTombstone(recordKey)) listener.onDelete(key, lastMain, formerLease != 0);
            else listener.onPut(key, metadata.valueBytes());
        }
    }

    void drainLeases(MvccStore.LeaseAttachmentListener listener) {
        leases.drain((key, lease) -> listener.onAttached(ByteString.copyFrom(key), lease));
    }

    /** Builds the index. Call it once, after the last record. */
    KeyIndex index() {
        listeners.forEach(WriteListener::onCommit);
        return index.build();
    }

    long lastMain() {
        return lastMain;
    }

    long records() {
        return records;
    }

    long recordBytes() {
        return recordBytes;
    }

    /** Decodes a compaction revision of bucket {@code meta}; returns -1 for null (spec FM-68). */
    static long decodeRevision(byte @Nullable [] record) {
        return record == null ? -1 : RevisionKeys.main(record);
    }
}
