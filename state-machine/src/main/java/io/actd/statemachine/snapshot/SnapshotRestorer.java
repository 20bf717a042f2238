package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BlobDirectory;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.mvcc.checkpoint.IndexCheckpoint;
import io.actd.protocol.peer.PeerProto.BlobFileRequest;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds a store from a snapshot that arrives in chunks. The consistent index is written last. A store without it is
 * incomplete and is never used.
 *
 * <p>The blob files of an interrupted transfer are reused if the sender has the same ones. All records are received
 * again, and every pointer is verified, so the result is always an exact copy of the sender's store.
 *
 * <p>Blocking I/O; not thread-safe.
 */
public final class SnapshotRestorer implements AutoCloseable {
    /** The size of a batch of records, and of the parts of files between two syncs, as a multiple of the chunk size. */
    private static final int BATCH_CHUNKS = 16;

    private static final int MAX_BATCH_RECORDS = 30_000;

    private final Backend backend;
    private final @Nullable BlobDirectory files;
    private final Failpoints failpoints;
    private final SnapshotDecoder decoder;
    private final Disk disk;
    private final WriteBatch completion = new WriteBatch();
    private WriteBatch batch = new WriteBatch();
    private @Nullable BlobFileRestorer blobs;
    private int chunkBytes;
    private long batchBytes;
    private long unsyncedFileBytes;
    private long recordBytes;
    private boolean started;
    private boolean complete;
    private boolean backendTaken;

    /** Takes ownership of a backend without records, which may have the blob files of an interrupted transfer. */
    SnapshotRestorer(Backend backend, Environment environment, long incarnationId, SnapshotMetadata metadata) {
        this.backend = backend;
        this.files = backend.blobs();
        this.failpoints = environment.failpoints();
        this.decoder = new SnapshotDecoder(new SnapshotHeader(incarnationId, metadata), this::accept);
        this.disk = environment.disk();
    }

    /**
     * Returns the argument for {@link SnapshotEncoder#sendBlobFiles}, or null if the backend keeps no values in files.
     *
     * @param maxGarbageBytes the space that deleted values may take in the received files
     */
    public @Nullable BlobFileRequest blobFileRequest(long maxGarbageBytes) {
        if (files == null) return null;
        var request = BlobFileRequest.newBuilder().setMaxGarbageBytes(maxGarbageBytes);
        for (var file : files.sizes().entrySet()) {
            var kept = BlobFileEncoder.describe(files, file.getKey(), file.getValue());
            if (kept != null) request.addKept(kept);
        }
        return request.build();
    }

    /** Returns the size of the keys and values that were received or reused so far, in bytes. */
    public long recordBytes() {
        return recordBytes;
    }

    /** Estimates the bytes in the blob files that no record has needed so far. */
    public long garbageBytes() {
        long fileBytes = files == null ? 0 : files.sizes().values().stream().reduce(0L, Long::sum);
        return Math.max(0, fileBytes - recordBytes);
    }

    private void accept(byte type, byte[] key, ByteBuffer value) {
        if (!started && files != null) {
            started = true;
            if (type == SnapshotEncoder.FILES) {
                blobs = new BlobFileRestorer(files, key, value);
                return;
            }
            files.retain(Set.of(), 0);
        }
        if (type == SnapshotEncoder.POINTER && blobs != null) {
            var pointer = blobs.addPointer(value);
            batch.putPointer(key, pointer);
            batchBytes += (long) key.length + value.remaining();
            recordBytes += (long) key.length + pointer.length();
        } else if (type == SnapshotEncoder.FILE_PART && blobs != null) {
            blobs.addPart(key, value);
            unsyncedFileBytes += value.remaining();
        } else if (type == SnapshotEncoder.CHECKPOINT) {
            var target = backend.checkpointTarget();
            if (target != null) UncheckedIo.run(() -> appendToCheckpoint(target.directory(), value));
        } else {
            var bucket = Bucket.ofNumber(type);
            if (bucket == null) throw new CorruptSnapshotException("unknown bucket " + type);
            batchBytes += (long) key.length + value.remaining();
            recordBytes += (long) key.length + value.remaining();
            (ConsistentIndex.isIndex(bucket, key) ? completion : batch).put(bucket, key, RecordCodec.copyOf(value));
        }
    }

    /** The load verifies the file, and that it matches the store. */
    private void appendToCheckpoint(Path directory, ByteBuffer part) throws IOException {
        disk.createDirectories(directory);
        try (var file = disk.open(directory.resolve(IndexCheckpoint.NAME))) {
            if (file.size() == 0) disk.syncDirectory(directory);
            file.write(new ByteBuffer[] {part}, file.size());
            file.sync();
        }
    }

    /** It syncs, because a store that cannot be opened after a crash is deleted with its blob files. */
    private void write() {
        if (batch.isEmpty()) return;
        backend.write(batch, true);
        batch = new WriteBatch();
        batchBytes = 0;
        failpoints.hit("copy-after-batch");
    }

    /**
     * Adds the next chunk. After the last one, the store is complete and durable.
     *
     * @throws CorruptSnapshotException if the chunk is out of order or corrupt, or if it contradicts the kept files.
     *     The restorer is then unusable, and its store should be deleted
     */
    public void add(ByteBuffer chunk, boolean last) {
        if (complete) throw new CorruptSnapshotException("chunk after the last one");
        chunkBytes = Math.max(chunkBytes, chunk.remaining());
        decoder.add(chunk);
        if (decoder.isFinished() != last) {
            throw new CorruptSnapshotException(
                    last ? "the snapshot is truncated" : "the trailer is not in the last chunk");
        }
        long maxBytes = (long) BATCH_CHUNKS * chunkBytes;
        if (last) {
            complete();
        } else if (batchBytes >= maxBytes || batch.mutations().size() >= MAX_BATCH_RECORDS) {
            write();
        } else if (files != null && unsyncedFileBytes >= maxBytes) {
            files.startSync();
            unsyncedFileBytes = 0;
            failpoints.hit("copy-after-batch");
        }
    }

    private void complete() {
        if (blobs != null) blobs.requireVerified();
        if (files != null) files.sync();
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

        if (!backendTaken) backend.close();
    }
}
