package io.actd.persistence.mvcc.revision;

import com.google.protobuf.ByteString;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.mvcc.KeyValue;
import java.util.Arrays;

/**
 * A record of bucket {@code key}, as a store and a snapshot have it (spec FM-65). It is a put, a tombstone, or a
 * placeholder without a value. The arrays must not be modified.
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
@ExtensionApi
public record RevisionRecord(byte[] key, byte[] value) {
    /** Returns the record of a put. */
    public static RevisionRecord put(long revision, int sub, KeyValue kv) {
        return new RevisionRecord(keyOf(revision, sub), kv.toByteArray());
    }

    /** Returns the record of a deletion. */
    public static RevisionRecord tombstone(long revision, int sub, ByteString userKey) {
        return new RevisionRecord(
                RevisionKeys.tombstone(revision, sub), KeyValueDecoder.tombstone(userKey.toByteArray()));
    }

    /** Returns the key of a put at this place in the history. Keys sort in the order of their places. */
    public static byte[] keyOf(long revision, int sub) {
        return RevisionKeys.put(revision, sub);
    }

    /** Returns whether a well-formed key belongs to a deletion. */
    public static boolean isTombstoneKey(ByteString key) {
        return key.size() == RevisionKeys.TOMBSTONE_LENGTH;
    }

    /**
     * Returns whether the key and the value can be decoded and agree with each other.
     *
     * @param limit the highest revision to accept. The version of a key must be below it
     */
    public boolean isValid(long limit) {
        if (!RevisionRecords.isValid(key, value) || revision() > limit) return false;
        long revision = revision();
        if (isPlaceholder()) return Arrays.equals(key, RevisionKeys.start(revision));
        var kv = keyValue();
        if (kv.getKey().isEmpty()) return false;
        if (isTombstone()) {
            return Arrays.equals(value, KeyValueDecoder.tombstone(kv.getKey().toByteArray()));
        }
        return kv.getModRevision() == revision
                && kv.getCreateRevision() > 0
                && kv.getCreateRevision() <= revision
                && kv.getVersion() > 0
                && kv.getVersion() < limit;
    }

    /** Returns the main revision. */
    public long revision() {
        return RevisionKeys.main(key);
    }

    /** Returns the place of the change within its revision. */
    public int sub() {
        return RevisionKeys.sub(key);
    }

    /** Returns whether this change is later than that of the record with another key. */
    public boolean isAfter(byte[] otherKey) {
        long other = RevisionKeys.main(otherKey);
        return revision() == other ? sub() > RevisionKeys.sub(otherKey) : revision() > other;
    }

    public boolean isTombstone() {
        return RevisionKeys.isTombstone(key);
    }

    /** Returns whether the record only advances the revision. */
    public boolean isPlaceholder() {
        return value.length == 0;
    }

    /**
     * Decodes the value. That of a tombstone has only the user's key.
     *
     * @throws java.io.UncheckedIOException if it is malformed
     */
    public KeyValue keyValue() {
        return KeyValueDecoder.parse(value);
    }
}
