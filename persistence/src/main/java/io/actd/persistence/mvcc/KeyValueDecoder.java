package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Decodes the values of history rows (spec FM-65). A row that is no {@code KeyValue} is a damaged store. */
final class KeyValueDecoder {
    private static final byte[] NO_KEY = new byte[0];

    private KeyValueDecoder() {}

    /** The whole pair; it keeps the row's array instead of copying out of it. */
    static KeyValue parse(byte[] record) {
        try {
            var input = UnsafeByteOperations.unsafeWrap(record).newCodedInput();
            input.enableAliasing(true);
            return KeyValue.parser().parseFrom(input);
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The key alone; empty for the row without value that {@code --bump-revision} leaves. */
    static byte[] key(byte[] record) {
        return metadata(record).key;
    }

    /** The parts of a pair that the index needs; never compared. */
    @SuppressWarnings("ArrayRecordComponent")
    record Metadata(byte[] key, long createRevision, long version, long lease) {}

    /** All but the value. */
    static Metadata metadata(byte[] record) {
        var key = NO_KEY;
        long createRevision = 0;
        long version = 0;
        long lease = 0;
        try {
            var input = CodedInputStream.newInstance(record);
            for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
                switch (WireFormat.getTagFieldNumber(tag)) {
                    case KeyValue.KEY_FIELD_NUMBER -> key = input.readByteArray();
                    case KeyValue.CREATE_REVISION_FIELD_NUMBER -> createRevision = input.readInt64();
                    case KeyValue.VERSION_FIELD_NUMBER -> version = input.readInt64();
                    case KeyValue.LEASE_FIELD_NUMBER -> lease = input.readInt64();
                    default -> input.skipField(tag);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Metadata(key, createRevision, version, lease);
    }

    /** Length of a row without what only the history of its key knows: create revision and version. */
    static int baseBytes(ByteString key, ByteString value, long modRevision, long lease) {
        int bytes = CodedOutputStream.computeBytesSize(KeyValue.KEY_FIELD_NUMBER, key)
                + CodedOutputStream.computeInt64Size(KeyValue.MOD_REVISION_FIELD_NUMBER, modRevision);
        if (!value.isEmpty()) bytes += CodedOutputStream.computeBytesSize(KeyValue.VALUE_FIELD_NUMBER, value);
        if (lease != 0) bytes += CodedOutputStream.computeInt64Size(KeyValue.LEASE_FIELD_NUMBER, lease);
        return bytes;
    }

    /** Length of the whole row. */
    static int recordBytes(int baseBytes, long createRevision, long version) {
        return baseBytes
                + CodedOutputStream.computeInt64Size(KeyValue.CREATE_REVISION_FIELD_NUMBER, createRevision)
                + CodedOutputStream.computeInt64Size(KeyValue.VERSION_FIELD_NUMBER, version);
    }

    /** The value of a tombstone row. */
    static byte[] tombstone(byte[] key) {
        return KeyValue.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .build()
                .toByteArray();
    }

    /** The event that a row records, without {@code prev_kv} (spec W-11). */
    static Event event(byte[] recordKey, KeyValue record) {
        boolean deleted = RevisionKeys.isTombstone(recordKey);
        return Event.newBuilder()
                .setType(deleted ? Event.EventType.DELETE : Event.EventType.PUT)
                .setKv(deleted ? deleted(record.getKey(), RevisionKeys.main(recordKey)) : record)
                .build();
    }

    /** The pair of a DELETE event (spec W-11). */
    static KeyValue deleted(ByteString key, long modRevision) {
        return KeyValue.newBuilder().setKey(key).setModRevision(modRevision).build();
    }
}
