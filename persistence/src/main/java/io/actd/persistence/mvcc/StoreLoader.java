package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** Rebuilds the key index from the records, which arrive in revision order (spec FM-66). */
final class StoreLoader {
    private final IndexBuilder index;
    // The lease of each live key that has one.
    private final PackedKeyMap leases = new PackedKeyMap();
    final MassDeletes massDeletes = new MassDeletes();
    private long lastMain;
    private long records;
    private long recordBytes;

    /**
     * Creates a loader.
     *
     * @param sortBytes the memory for sorting keys; once it is used up, loading continues more slowly
     */
    StoreLoader(long sortBytes) {
        this.index = new IndexBuilder(sortBytes);
    }

    void add(byte[] recordKey, byte[] record) {
        if (RevisionKeys.main(recordKey) != lastMain) massDeletes.onCommit();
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
        if (!RevisionKeys.isTombstone(recordKey)) massDeletes.onPut(key);
        // A tombstone does not say why the key was deleted. If it had a lease, that has probably ended.
        else if (formerLease == 0) massDeletes.onDelete(lastMain, key);
    }

    void drainLeases(MvccStore.LeaseAttachmentListener listener) {
        leases.drain((key, lease) -> listener.onAttached(ByteString.copyFrom(key), lease));
    }

    /** Builds the index. Call it once, after the last record. */
    KeyIndex index() {
        massDeletes.onCommit();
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
