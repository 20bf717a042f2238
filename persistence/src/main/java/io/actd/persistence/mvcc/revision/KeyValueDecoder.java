package io.actd.persistence.mvcc.revision;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;

/**
 * Decodes the values of revision records (spec FM-65). A value that is not a {@code KeyValue} means that the store is
 * corrupt.
 */
public final class KeyValueDecoder {

    private KeyValueDecoder() {}

    /**
     * Decodes a key-value, which aliases the record's array instead of copying it.
     *
     * @throws java.io.UncheckedIOException if the record is malformed
     */
    public static KeyValue parse(byte[] record) {
        var input = UnsafeByteOperations.unsafeWrap(record).newCodedInput();
        input.enableAliasing(true);
        return UncheckedIo.get(() -> KeyValue.parser().parseFrom(input));
    }

    /** Decodes a record of bucket {@code key} without its value. */
    public static KeyChange change(byte[] recordKey, byte[] record) {
        var kv = parse(record);
        int recordBytes = RevisionKeys.isTombstone(recordKey) ? 0 : record.length;
        return new KeyChange(
                kv.getKey().toByteArray(),
                RevisionKeys.main(recordKey),
                RevisionKeys.sub(recordKey),
                recordBytes,
                kv.getKey().size() + kv.getValue().size(),
                kv.getCreateRevision(),
                kv.getVersion(),
                kv.getLease());
    }

    /** Returns the length of {@link #tombstone}. */
    public static int tombstoneBytes(byte[] key) {
        return CodedOutputStream.computeByteArraySize(KeyValue.KEY_FIELD_NUMBER, key);
    }

    /** Encodes the value of a tombstone record. */
    public static byte[] tombstone(byte[] key) {
        return KeyValue.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .build()
                .toByteArray();
    }

    /** Returns the event of a record, without {@code prev_kv} (spec W-11). */
    public static Event event(byte[] recordKey, KeyValue record) {
        boolean deleted = RevisionKeys.isTombstone(recordKey);
        return Event.newBuilder()
                .setType(deleted ? Event.EventType.DELETE : Event.EventType.PUT)
                .setKv(deleted ? deleted(record.getKey(), RevisionKeys.main(recordKey)) : record)
                .build();
    }

    /** Returns the key-value of a DELETE event (spec W-11). */
    public static KeyValue deleted(ByteString key, long modRevision) {
        return KeyValue.newBuilder().setKey(key).setModRevision(modRevision).build();
    }
}
