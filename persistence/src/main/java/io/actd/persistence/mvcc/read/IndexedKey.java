package io.actd.persistence.mvcc.read;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;

/**
 * A key-value that was found in the index. Its value is still in the store.
 *
 * @param keyValue has the key, the revisions and the version, but at first neither the value nor the lease
 * @param sub the sub revision of its record
 * @param recordBytes the encoded size of the whole key-value
 */
public record IndexedKey(KeyValue keyValue, int sub, int recordBytes) {
    /** The most that the encoding of {@link #keyValue} adds to the key: four tags, a length and three numbers. */
    static final int MAX_OVERHEAD_BYTES = 40;

    /**
     * Returns whether the index knows the create revision and the version of a put. It has them for the newest change
     * of a key, and they follow from that for each put since the key was last created.
     */
    static boolean isInIndex(KeyHistory history, int at) {
        return version(history, at) > 0;
    }

    private static long version(KeyHistory history, int at) {
        return history.version - (history.size() - 1 - at);
    }

    /**
     * Returns the put at a position of a key's history. Reads its record unless it {@link #isInIndex}. The array is
     * retained.
     */
    static IndexedKey of(byte[] key, KeyHistory history, int at, ReadTxn txn) {
        var keyValue = KeyValue.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setModRevision(history.main(at));
        if (isInIndex(history, at)) {
            keyValue.setCreateRevision(history.createRevision).setVersion(version(history, at));
        } else {
            var selection = new RangeSelection();
            selection.add(history, at);
            var stored = txn.fetch(selection).getFirst();
            keyValue.setCreateRevision(stored.getCreateRevision()).setVersion(stored.getVersion());
        }
        return new IndexedKey(keyValue.build(), history.sub(at), history.recordBytes(at));
    }

    /** Returns a copy with a key-value that has more or fewer fields of the same record. */
    public IndexedKey with(KeyValue other) {
        return new IndexedKey(other, sub, recordBytes);
    }

    /** Returns the records of these keys, for {@link ReadTxn#fetch} or {@link ReadTxn#encode}. */
    public static RangeSelection records(List<IndexedKey> keys) {
        var selection = new RangeSelection();
        for (var key : keys) selection.add(key.keyValue.getModRevision(), key.sub, key.recordBytes);
        return selection;
    }
}
