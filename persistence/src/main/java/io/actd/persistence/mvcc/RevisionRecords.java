package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import java.io.UncheckedIOException;
import java.util.Arrays;

/** Encodes and decodes revision records, for offline tools that do not open a store. */
public final class RevisionRecords {
    /** Receives records of any bucket. */
    @FunctionalInterface
    public interface BucketWriter {
        void put(Bucket bucket, byte[] key, byte[] value);
    }

    /** The record of bucket {@code meta} that holds the key of the placeholder which the store retains. */
    static final byte[] PLACEHOLDER = RecordCodec.utf8("retainedPlaceholder");

    private RevisionRecords() {}

    /** Returns the main revision in the key of a record. */
    public static long main(byte[] key) {
        return RevisionKeys.main(key);
    }

    /** Returns whether the key of a record marks a deletion. */
    public static boolean isTombstone(byte[] key) {
        return RevisionKeys.isTombstone(key);
    }

    /** Returns the user's key in the value of a record, which is empty for the placeholder of {@link #bumpRevision}. */
    public static byte[] userKey(byte[] value) {
        return KeyValueDecoder.change(RevisionKeys.start(0), value).key();
    }

    /**
     * Advances a store to a revision with a placeholder record, and schedules a compaction at that revision (spec
     * FM-65, FM-68).
     */
    public static void bumpRevision(long revision, BucketWriter store) {
        store.put(Bucket.KEY, RevisionKeys.put(revision, 0), new byte[0]);
        store.put(Bucket.META, CompactionQueue.SCHEDULED, RevisionKeys.start(revision));
    }

    /**
     * Makes a new store keep and hash its newest placeholder, which etcd treats as the current value of the empty key. A store
     * without this mark drops its placeholders, because its hash must equal that of peers that run actd 0.3.0.
     */
    public static void retainPlaceholder(byte[] key, BucketWriter store) {
        store.put(Bucket.META, PLACEHOLDER, key);
    }

    /**
     * Returns the scheduled or finished compaction revision in a record of bucket {@code meta}, or -1 for any other
     * record (spec FM-68).
     */
    public static long compactedRevision(byte[] key, byte[] value) {
        return isCompactionKey(key) ? RevisionKeys.main(value) : -1;
    }

    private static boolean isCompactionKey(byte[] key) {
        return Arrays.equals(key, CompactionQueue.SCHEDULED) || Arrays.equals(key, CompactionQueue.FINISHED);
    }

    /** Returns whether the other methods can decode a record of bucket {@code meta}. */
    public static boolean isValidMeta(byte[] key, byte[] value) {
        return !isCompactionKey(key) || RevisionKeys.isValid(value);
    }

    /** Returns whether the other methods can decode a record of bucket {@code key}. */
    public static boolean isValid(byte[] key, byte[] value) {
        try {
            userKey(value);
            return RevisionKeys.isValid(key);
        } catch (UncheckedIOException malformed) {
            return false;
        }
    }
}
