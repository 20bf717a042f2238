package io.actd.statemachine.snapshot;

import com.google.common.primitives.Longs;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.mvcc.checkpoint.IndexCheckpoint;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import org.jspecify.annotations.Nullable;

/**
 * Builds a store from a snapshot that arrives in chunks. The consistent index is written last. A store without it is
 * incomplete and is never used. Every batch is synced, so a crash leaves a store on which the next transfer can build.
 *
 * <p>That next transfer may carry a later snapshot, from another member. The revisions that both snapshots have are
 * identical, but a compaction may have deleted some in between. The restorer therefore compares the revisions that it
 * has kept with those of the snapshot. It deletes each one that the snapshot lacks, and fails if one is missing or
 * differs. The result is always an exact copy of the sender's store.
 *
 * <p>Blocking I/O; not thread-safe.
 */
public final class SnapshotRestorer implements AutoCloseable {
    /** The size of a batch, as a multiple of the chunk size. An interruption loses at most one batch. */
    private static final int BATCH_CHUNKS = 16;

    /**
     * Large values do not stay on the heap, so a batch of revisions grows to this size, or to a sixteenth of what has
     * arrived.
     */
    private static final int MAX_BATCH_CHUNKS = 128;

    private static final int MAX_BATCH_RECORDS = 30_000;
    private static final byte[] FIRST = {};

    private final Backend backend;
    private final Failpoints failpoints;
    private final SnapshotDecoder decoder;
    private final Disk disk;
    private final byte @Nullable [] resumeAfter;
    private final WriteBatch completion = new WriteBatch();
    private WriteBatch batch = new WriteBatch();
    private WriteBatch deletions = new WriteBatch();

    /** The revisions from an earlier transfer that are not compared yet; null if there are none. */
    private Backend.@Nullable Cursor kept;

    private int chunkBytes;
    private long batchBytes;
    private long recordBytes;
    private boolean complete;
    private boolean backendTaken;

    /** Takes ownership of a backend that is empty, or that only earlier restorers have written to. */
    SnapshotRestorer(Backend backend, Environment environment, long incarnationId, SnapshotMetadata metadata) {
        this.backend = backend;
        this.failpoints = environment.failpoints();
        this.decoder = new SnapshotDecoder(new SnapshotHeader(incarnationId, metadata), this::accept);
        clear(Bucket.META); // first, because it has the consistent index
        EnumSet.complementOf(EnumSet.of(Bucket.KEY, Bucket.META)).forEach(this::clear);
        this.resumeAfter = newestRevision(backend);
        this.disk = environment.disk();
        var checkpoint = backend.checkpointTarget();
        if (checkpoint != null) UncheckedIo.run(() -> disk.delete(checkpoint.directory()));
        if (resumeAfter != null) kept = backend.scan(Bucket.KEY, FIRST, null);
    }

    private void clear(Bucket bucket) {
        try (var records = backend.scan(bucket, FIRST, null)) {
            while (records.next()) delete(bucket, records.key());
        }
        write();
    }

    private static byte @Nullable [] newestRevision(Backend backend) {
        // The scan could outlast the sender's timeout, so it is left for the rare cases.
        var target = backend.checkpointTarget();
        if (target != null && backend.get(Bucket.KEY, target.lastKey()) != null) return target.lastKey();
        byte[] newest = null;
        try (var records = backend.scan(Bucket.KEY, FIRST, null)) {
            while (records.next()) newest = records.key();
        }
        return newest;
    }

    /**
     * Returns the key of the newest revision that an earlier transfer has left, or null if this one starts from
     * nothing.
     */
    public byte @Nullable [] resumeAfter() {
        return resumeAfter;
    }

    /** Returns the size of the keys and values that were received or compared so far, in bytes. */
    public long recordBytes() {
        return recordBytes;
    }

    private void accept(byte type, byte[] key, ByteBuffer value) {
        var bucket = Bucket.ofNumber(type);
        if (bucket != null) {
            put(bucket, key, value);
        } else if (type == SnapshotEncoder.COMPRESSED) {
            var compressed = CompressedValue.decode(value);
            if (compressed == null) throw new CorruptSnapshotException("malformed compressed value");
            put(key, compressed);
        } else if (type == SnapshotEncoder.DIGEST) {
            compare(key, RecordCodec.copyOf(value));
        } else if (type == SnapshotEncoder.CHECKPOINT) {
            var checkpoint = backend.checkpointTarget();
            if (checkpoint != null) UncheckedIo.run(() -> appendToCheckpoint(checkpoint.directory(), value));
        } else {
            throw new CorruptSnapshotException("unknown bucket " + type);
        }
    }

    private void put(Bucket bucket, byte[] key, ByteBuffer value) {
        if (bucket == Bucket.KEY && isKept(key)) {
            compare(key, digest(RecordCodec.copyOf(value)));
            return;
        }
        // The backend must not take the deletions for a part of the compaction that bucket meta records.
        if (bucket != Bucket.KEY && !deletions.isEmpty()) write();
        count(key, value.remaining());
        if (bucket == Bucket.KEY) {
            backend.prepare(batch, key, value);
            skipKeptTo(key);
        } else {
            (ConsistentIndex.isIndex(bucket, key) ? completion : batch).put(bucket, key, RecordCodec.copyOf(value));
        }
    }

    private void put(byte[] key, CompressedValue value) {
        if (isKept(key)) {
            compare(key, Longs.toByteArray(Checksum.digest(value.length(), value.crc())));
            return;
        }
        count(key, value.length());
        backend.prepare(batch, key, value);
        skipKeptTo(key);
    }

    /** Returns whether an earlier transfer must have left this revision. */
    private boolean isKept(byte[] key) {
        return kept != null && Arrays.compareUnsigned(key, resumeAfter) <= 0;
    }

    private void count(byte[] key, int valueBytes) {
        batchBytes += (long) key.length + valueBytes;
        recordBytes += (long) key.length + valueBytes;
    }

    /** The load verifies the file, and that it matches the store. */
    private void appendToCheckpoint(Path directory, ByteBuffer part) throws IOException {
        disk.createDirectories(directory);
        try (var file = disk.open(directory.resolve(IndexCheckpoint.NAME))) {
            if (file.size() == 0) disk.syncDirectory(directory);
            file.write(part, file.size());
            file.sync();
        }
    }

    private void compare(byte[] key, byte[] digest) {
        var value = skipKeptTo(key);
        if (value == null || !Arrays.equals(digest(value), digest)) {
            throw new CorruptSnapshotException("the revisions from the interrupted transfer differ from the sender's");
        }
        recordBytes += (long) key.length + value.length;

        if (Arrays.equals(key, resumeAfter)) closeKept();
    }

    private static byte[] digest(byte[] value) {
        return Longs.toByteArray(Checksum.digest(value));
    }

    /**
     * Deletes the kept revisions before this key. Returns the value of the one with this key, or null if there is none.
     */
    private byte @Nullable [] skipKeptTo(byte[] key) {
        while (kept != null && kept.next()) {
            int order = Arrays.compareUnsigned(kept.key(), key);
            if (order >= 0) return order == 0 ? kept.value() : null;
            delete(Bucket.KEY, kept.key());
        }
        closeKept();
        return null;
    }

    private void closeKept() {
        if (kept != null) kept.close();
        kept = null;
    }

    private void delete(Bucket bucket, byte[] key) {
        deletions.delete(bucket, key);
        if (deletions.mutations().size() >= MAX_BATCH_RECORDS) write();
    }

    /** The puts come first, so that the newest revision is deleted only after a newer one is durable. */
    private void write() {
        if (batch.isEmpty() && deletions.isEmpty()) return;
        if (!batch.isEmpty()) backend.write(batch, true);
        if (!deletions.isEmpty()) backend.write(deletions, true);
        batch = new WriteBatch();
        deletions = new WriteBatch();
        batchBytes = 0;
        failpoints.hit("copy-after-batch");
    }

    /**
     * Adds the next chunk. After the last one, the store is complete and durable.
     *
     * @throws CorruptSnapshotException if the chunk is out of order or corrupt, or if it contradicts the kept
     *     revisions. The restorer is then unusable, and its store should be deleted
     */
    public void add(ByteBuffer chunk, boolean last) {
        if (complete) throw new CorruptSnapshotException("chunk after the last one");
        chunkBytes = Math.max(chunkBytes, chunk.remaining());
        decoder.add(chunk);
        if (decoder.isFinished() != last) {
            throw new CorruptSnapshotException(
                    last ? "the snapshot is truncated" : "the trailer is not in the last chunk");
        }
        if (last) complete();
        else if (isBatchFull()) write();
    }

    private boolean isBatchFull() {
        boolean grows = !batch.isEmpty() && batch.mutations().getLast().bucket() == Bucket.KEY;
        long chunks = grows ? Math.clamp(recordBytes / chunkBytes / 16, BATCH_CHUNKS, MAX_BATCH_CHUNKS) : BATCH_CHUNKS;
        return batchBytes >= chunks * chunkBytes || batch.mutations().size() >= MAX_BATCH_RECORDS;
    }

    private void complete() {
        // The backend only accepts new revisions above all that it has ever had.
        if (kept != null) {
            throw new CorruptSnapshotException("the interrupted transfer had newer revisions than the sender");
        }
        write();
        if (completion.isEmpty()) throw new CorruptSnapshotException("the snapshot has no consistent index");

        failpoints.hit("copy-before-complete");
        backend.write(completion, true);
        complete = true;
        failpoints.hit("copy-after-complete");
    }

    /**
     * Returns the open backend of the complete store. The caller must close it.
     *
     * @throws IllegalStateException if the last chunk has not been added
     */
    public Backend takeBackend() {
        if (!complete) throw new IllegalStateException("the snapshot is incomplete");
        backendTaken = true;
        return backend;
    }

    /** Closes the backend, unless {@link #takeBackend} was called. */
    @Override
    public void close() {
        closeKept();
        if (!backendTaken) backend.close();
    }
}
