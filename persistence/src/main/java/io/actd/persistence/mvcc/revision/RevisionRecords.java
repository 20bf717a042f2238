package io.actd.persistence.mvcc.revision;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.split.SplitBackend;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the records of revisions and compactions. */
public final class RevisionRecords {
    /** Receives records of any bucket. */
    @FunctionalInterface
    public interface BucketWriter {
        void put(Bucket bucket, byte[] key, byte[] value);
    }

    /** The record of bucket {@code meta} that holds the key of the placeholder which the store retains. */
    public static final byte[] PLACEHOLDER = RecordCodec.utf8("retainedPlaceholder");

    /** The record of bucket {@code meta} with the revision of the last accepted compaction. */
    public static final byte[] SCHEDULED = SplitBackend.COMPACTION;

    /** The record of bucket {@code meta} with the revision of the last compaction that has deleted all its records. */
    public static final byte[] FINISHED = RecordCodec.utf8("finishedCompactRev");

    private RevisionRecords() {}

    /** Decodes the value of {@link #SCHEDULED} or {@link #FINISHED}; returns -1 for null (spec FM-68). */
    public static long decodeRevision(byte @Nullable [] record) {
        return record == null ? -1 : RevisionKeys.main(record);
    }

    /** Returns the user's key in the value of a record, which is empty for the placeholder of {@link #bumpRevision}. */
    public static byte[] userKey(byte[] value) {
        return KeyValueDecoder.parse(value).getKey().toByteArray();
    }

    /**
     * Advances a store to a revision with a placeholder record, and schedules a compaction at that revision (spec
     * FM-65, FM-68).
     */
    public static void bumpRevision(long revision, BucketWriter store) {
        store.put(Bucket.KEY, RevisionKeys.put(revision, 0), new byte[0]);
        store.put(Bucket.META, SCHEDULED, RevisionKeys.start(revision));
    }

    /**
     * Makes a new store keep and hash its newest placeholder, which etcd treats as the current value of the empty key.
     * A compaction drops all others.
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
        return Arrays.equals(key, SCHEDULED) || Arrays.equals(key, FINISHED);
    }

    /** Returns whether the other methods can decode a record of bucket {@code meta}. */
    public static boolean isValidMeta(byte[] key, byte[] value) {
        if (Arrays.equals(key, RevisionJumps.RECORD)) return RevisionJumps.isValid(value);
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
