package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Rebuilds the index from the rows, which arrive in order of revision (spec FM-66). */
final class StoreLoader {
    private final IndexBuilder index;
    // Leases of live pairs that have one.
    private final PackedKeyMap leases = new PackedKeyMap();
    private long lastMain;
    private long records;
    private long recordBytes;

    /** @param sortBytes memory for sorting the keys; once it is used up, loading goes on more slowly */
    StoreLoader(long sortBytes) {
        this.index = new IndexBuilder(sortBytes);
    }

    void add(byte[] recordKey, byte[] record) {
        lastMain = RevisionKeys.main(recordKey);
        records++;
        recordBytes += recordKey.length + record.length;
        var metadata = KeyValueDecoder.metadata(record);
        // --bump-revision leaves a row without value, which is a revision but has no key.
        if (metadata.key().length == 0) return;
        int bytes = RevisionKeys.isTombstone(recordKey) ? 0 : record.length;
        index.add(new IndexBuilder.Change(
                metadata.key(),
                lastMain,
                RevisionKeys.sub(recordKey),
                bytes,
                metadata.createRevision(),
                metadata.version()));
        if (metadata.lease() != 0 || leases.size() > 0) leases.put(metadata.key(), metadata.lease());
    }

    void drainLeases(MvccStore.LeaseAttachmentListener listener) {
        leases.drain((key, lease) -> listener.onAttached(ByteString.copyFrom(key), lease));
    }

    /** Once, after the last row. */
    KeyIndex index() {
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

    /** The revision a row of bucket {@code meta} marks, -1 if there is none (spec FM-68). */
    static long decodeRevision(byte @Nullable [] record) {
        return record == null ? -1 : RevisionKeys.main(record);
    }
}
