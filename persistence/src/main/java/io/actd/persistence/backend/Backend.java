package io.actd.persistence.backend;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Durable storage: buckets of records sorted by their keys as unsigned bytes.
 *
 * <p>Thread-safe. An I/O failure is thrown as {@link java.io.UncheckedIOException}, and damage as
 * {@link CorruptStoreException}. A read of a damaged value first waits for its {@link #repair}. Any use after
 * {@link #close} throws {@link BackendClosedException}.
 */
public interface Backend extends AutoCloseable {
    /** Returns the value of a key, or null if there is none. */
    byte @Nullable [] get(Bucket bucket, byte[] key);

    /**
     * Reads a value of bucket {@code key} into a buffer of exactly its length, if that is cheaper than {@link #get}.
     * Returns false otherwise, also for a value that is absent or damaged, and may then have changed the bytes. The
     * buffer's position stays.
     */
    default boolean tryRead(byte[] key, ByteBuffer target) {
        return false;
    }

    /** Hints that the records which are stored near this one of bucket {@code key} will be read soon. Blocking I/O. */
    default void readAround(byte[] key) {}

    /**
     * Returns the records with {@code from <= key < to} as of this call; a null {@code to} means no upper bound. The
     * cursor must be closed.
     */
    Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to);

    /** Returns a point-in-time view of all buckets, for several consistent scans. The view must be closed. */
    View view();

    /**
     * Writes a batch atomically. With {@code sync}, returns only when this batch and all earlier ones are durable.
     *
     * <p>An update or deletion of an existing record in bucket {@code key} needs a separate batch, because it may
     * become durable without the records of other buckets.
     */
    void write(WriteBatch batch, boolean sync);

    /**
     * Adds a put to bucket {@code key} to a batch for the next {@link #write}. A large value may go to its file at
     * once, instead of to the heap.
     */
    default void prepare(WriteBatch batch, byte[] key, ByteBuffer value) {
        batch.put(Bucket.KEY, key, RecordCodec.copyOf(value));
    }

    /**
     * Like {@link #prepare(WriteBatch, byte[], ByteBuffer)}, for an intact value from another store. A backend that
     * compresses stores the block as it is.
     */
    default void prepare(WriteBatch batch, byte[] key, CompressedValue value) {
        prepare(batch, key, value.decompress());
    }

    /**
     * Writes new records of bucket {@code key} ahead of the batch to which they belong. {@link #get} and {@link #scan}
     * see them immediately. They appear in {@link #view views}, and survive a restart, only after the next
     * {@link #write} of a record with a greater key.
     *
     * @param records in ascending order, and greater than all stored keys of the bucket
     * @return false if this backend does not support staging, in which case nothing was written
     */
    default boolean stage(WriteBatch records) {
        return false;
    }

    /** Returns the damage that this backend has found. One that verifies nothing may return a new object each time. */
    default StoreDamage damage() {
        return new StoreDamage();
    }

    /**
     * Returns the value of a record of bucket {@code key}, or null if it is absent or damaged. It waits for no repair.
     */
    default byte @Nullable [] getIfIntact(byte[] key) {
        return get(Bucket.KEY, key);
    }

    /**
     * Durably replaces damaged values with those of these copies that have the right checksum, and returns their
     * number.
     */
    default int repair(WriteBatch copies) {
        return 0;
    }

    /**
     * Returns the bytes that records would take on disk without compression, including deleted ones. The value may be
     * about a second old.
     */
    long sizeBytes();

    /**
     * Returns the space of deleted records between {@code from} and {@code to} to the file system. Syncs block until it
     * completes, so the range should be small.
     */
    void reclaim(Bucket bucket, byte[] from, byte[] to);

    /**
     * The space in blob files, as it would be without compression.
     *
     * @param garbageBytes the part of {@code sizeBytes} that holds deleted values and was not worth freeing
     */
    record BlobUsage(long sizeBytes, long garbageBytes) {}

    /**
     * Returns the space of deleted values in blob files to the file system, concurrently with reads and synced writes.
     * One thread at a time.
     *
     * @param thorough whether to free nearly all garbage, or only the files that are at least half garbage
     * @param afterStep runs after each few megabytes, and may pause
     */
    default BlobUsage collectBlobs(boolean thorough, Runnable afterStep) {
        return new BlobUsage(0, 0);
    }

    /**
     * Describes the first records of bucket {@code key} with {@code from <= key < to}, or returns null if there are
     * none. A backend that keeps the checksums of its values in memory reads no value for this.
     */
    default @Nullable RecordBlock describe(byte[] from, byte[] to) {
        return RecordBlock.read(scan(Bucket.KEY, from, to));
    }

    /**
     * Loads a few thousand more of the pointers that speed up {@link #get} and {@link #describe}. Returns false once
     * all are in memory.
     */
    default boolean loadPointers() {
        return false;
    }

    /** Returns the heap that the loaded pointers use, in bytes. */
    default long heapBytes() {
        return 0;
    }

    /**
     * What a checkpoint of the key index needs to know about the backend.
     *
     * @param directory for its files; it may not exist yet, and is deleted with the store
     * @param intervalBytes how much may be written after a checkpoint before the next one is due
     * @param lastKey the key of the newest committed record in bucket {@code key}, even if it was deleted; empty if
     *     there is none
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record CheckpointTarget(Path directory, long intervalBytes, byte[] lastKey) {}

    /** Returns where and when to save a checkpoint of the key index, or null if this backend has no directory. */
    default @Nullable CheckpointTarget checkpointTarget() {
        return null;
    }

    /**
     * Returns the value of the last {@link #setVerifiedCompaction}, or null if there was none or this backend does not
     * keep it.
     */
    default byte @Nullable [] verifiedCompaction() {
        return null;
    }

    /**
     * Durably notes that the records which the compactions up to this one had to delete are gone. The note belongs to
     * the files of this backend, and is in none of its buckets.
     *
     * @param revision the compacted revision, in the form of a key of bucket {@code key}
     */
    default void setVerifiedCompaction(byte[] revision) {}

    /** Waits for open cursors and views, then closes the backend. */
    @Override
    void close();

    /** A point-in-time view of all buckets. */
    interface View extends AutoCloseable {
        /** Like {@link Backend#scan}, as of the creation of the view. */
        Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to);

        /** Like {@link Backend#get}, as of the creation of the view. */
        default byte @Nullable [] get(Bucket bucket, byte[] key) {
            try (var records = scan(bucket, key, null)) {
                return records.next() && Arrays.equals(records.key(), key) ? records.value() : null;
            }
        }

        @Override
        void close();
    }

    /** Iterates over sorted records, starting before the first. Not thread-safe. */
    interface Cursor extends AutoCloseable {
        /** Advances to the next record; returns false if there is none. */
        boolean next();

        /**
         * Skips forward, so that {@link #next} finds the first record at or after {@code key}. Never moves backward.
         */
        void seek(byte[] key);

        /** Returns the key of the current record. */
        byte[] key();

        /**
         * Returns the value of the current record.
         *
         * @throws DamagedRecordException if it is damaged and was not repaired in time. The cursor remains usable
         */
        byte[] value();

        /** Like {@link #value}, but the bytes are valid only until the cursor moves, so they need not be copied. */
        default ByteBuffer valueBuffer() {
            return ByteBuffer.wrap(value());
        }

        /**
         * Returns the value as it is stored, or null unless it is compressed and intact. The block is valid only until
         * the cursor moves.
         */
        default @Nullable CompressedValue compressedValue() {
            return null;
        }

        /** Returns the {@link Checksum#digest} of the value. A backend that stores it does not read the value. */
        default long digest() {
            return Checksum.digest(value());
        }

        @Override
        void close();
    }
}
