package io.actd.statemachine.snapshot;

import com.google.common.primitives.Longs;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.environment.Disk;
import io.actd.protocol.Feature;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.StateView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a snapshot of the store's last flush chunk by chunk, while the store stays in use. It holds one chunk and one
 * record in memory, and the backend retains the records of that flush until the encoder is closed. Blocking I/O; not
 * thread-safe.
 */
public final class SnapshotEncoder implements AutoCloseable {
    public static final int CHUNK_BYTES = 256 << 10;

    static final int CHECKSUM_BYTES = Integer.BYTES;
    static final int RECORD_HEADER_BYTES = 1 + 2 * Integer.BYTES;
    static final byte TRAILER = 0;

    /**
     * Takes the place of the bucket in a record that has the {@link Backend.Cursor#digest digest} of a revision instead
     * of its value.
     */
    static final byte DIGEST = -1;

    /** Takes the place of the bucket in a record whose value is the next part of the file of the index checkpoint. */
    static final byte CHECKPOINT = -2;

    /** Takes the place of the bucket in the record of a revision whose value is a {@link CompressedValue}. */
    static final byte COMPRESSED = -3;

    /**
     * A chunk ends early once its digests stand for this many chunks, so that each chunk is verified in a short time.
     */
    private static final int MAX_DIGESTED_CHUNKS = 16;

    static final int TRAILER_BYTES = 1 + Long.BYTES;

    /** A chunk of the snapshot, including its checksum. Never compared. */
    @SuppressWarnings("ArrayRecordComponent")
    public record Chunk(byte[] bytes, boolean last) {}

    private static final Bucket[] BUCKETS = Bucket.values();

    private final Backend.View view;
    private final SnapshotMetadata metadata;
    private final int chunkBytes;
    private final CRC32C crc = new CRC32C();
    /** Encoded bytes that are not in a chunk yet. The first fragment may be partly consumed. */
    private final Deque<ByteBuffer> fragments = new ArrayDeque<>();

    private Disk.@Nullable DiskFile checkpoint;

    /** The size of that file before the view was taken. Later segments may be ahead of the view. */
    private long checkpointBytes;

    private long checkpointOffset;
    private boolean keepsCompression;
    private int nextBucket;
    private Backend.@Nullable Cursor records;
    private long recordCount;
    private long recordBytes;
    private byte @Nullable [] resumeAfter;
    private boolean trailerEncoded;

    /** Takes ownership of the view, unless it throws. */
    SnapshotEncoder(Backend.View view, long incarnationId, int chunkBytes) {
        this.view = view;
        this.metadata = ConsistentIndex.read(view);
        this.chunkBytes = chunkBytes;
        fragments.add(ByteBuffer.wrap(new SnapshotHeader(incarnationId, metadata).encode()));
    }

    /**
     * Starts a snapshot of the records that are flushed so far. They cover at least all entries that the WAL may have
     * discarded. The checkpoint of the key index follows them, so that the receiver need not read them again.
     */
    public static SnapshotEncoder of(StateView state, long incarnationId, int chunkBytes) {
        var checkpoint = state.store().checkpoint();
        long bytes = checkpoint.sizeBytes();
        var file = checkpoint.openFile();
        Backend.View view = null;
        try {
            view = state.maintenance().flushedView();
            var encoder = new SnapshotEncoder(view, incarnationId, chunkBytes);
            encoder.checkpoint = file;
            encoder.checkpointBytes = bytes;
            if (state.members().allows(Feature.COMPRESSED_SNAPSHOTS)) encoder.keepCompression();
            return encoder;
        } catch (Throwable e) {
            closeQuietly(file);
            if (view != null) view.close();
            throw e;
        }
    }

    /** Returns the snapshot's last applied entry and membership. The index is 0 if nothing was ever flushed. */
    public SnapshotMetadata metadata() {
        return metadata;
    }

    /** Returns the size of the keys and values that were read from the store so far, in bytes. */
    public long recordBytes() {
        return recordBytes;
    }

    /** From now on, does not decompress values. Members of 0.6.0 cannot receive such a snapshot. */
    void keepCompression() {
        keepsCompression = true;
    }

    /** From now on, encodes the revisions up to this {@link SnapshotRestorer#resumeAfter key} without their values. */
    public void resumeAfter(byte[] key) {
        resumeAfter = key;
    }

    /**
     * Returns the next chunk. Must not be called after the last one. Blocking I/O.
     *
     * @throws io.actd.persistence.backend.CorruptStoreException if a record is damaged
     */
    public Chunk next() {
        var chunk = new byte[chunkBytes];
        int end = chunkBytes - CHECKSUM_BYTES;
        int at = 0;
        long maxRecordBytes =
                resumeAfter == null ? Long.MAX_VALUE : recordBytes + (long) MAX_DIGESTED_CHUNKS * chunkBytes;
        while (at < end && (!fragments.isEmpty() || recordBytes < maxRecordBytes) && hasFragment()) {
            var fragment = fragments.getFirst();
            int length = Math.min(end - at, fragment.remaining());
            fragment.get(chunk, at, length);
            at += length;
            if (!fragment.hasRemaining()) fragments.removeFirst();
        }
        if (at == 0) throw new IllegalStateException("the snapshot has no more chunks");
        crc.update(chunk, 0, at);
        ByteBuffer.wrap(chunk).putInt(at, (int) crc.getValue());
        boolean last = !hasFragment();
        return new Chunk(at == end ? chunk : Arrays.copyOf(chunk, at + CHECKSUM_BYTES), last);
    }

    private boolean hasFragment() {
        while (fragments.isEmpty() && !trailerEncoded) encodeNext();
        return !fragments.isEmpty();
    }

    private void encodeNext() {
        var current = records;
        if (current == null) {
            if (nextBucket < BUCKETS.length) records = view.scan(BUCKETS[nextBucket++], new byte[0], null);
            else if (!encodeCheckpointPart()) encodeTrailer();
        } else if (current.next()) {
            encodeRecord(BUCKETS[nextBucket - 1], current);
        } else {
            current.close();
            records = null;
        }
    }

    private void encodeRecord(Bucket bucket, Backend.Cursor record) {
        var key = record.key();
        if (bucket == Bucket.KEY && resumeAfter != null && Arrays.compareUnsigned(key, resumeAfter) <= 0) {
            long digest = record.digest();
            recordBytes += key.length + (digest >>> Integer.SIZE);
            encodeRecord(DIGEST, key, ByteBuffer.wrap(Longs.toByteArray(digest)));
            return;
        }
        var compressed = keepsCompression && bucket == Bucket.KEY ? record.compressedValue() : null;
        if (compressed != null) {
            recordBytes += (long) key.length + compressed.length();
            encodeRecord(COMPRESSED, key, compressed.header(), compressed.block());
        } else {
            var value = record.valueBuffer();
            recordBytes += (long) key.length + value.remaining();
            encodeRecord(bucket.number(), key, value);
        }
    }

    private void encodeRecord(byte type, byte[] key, ByteBuffer... valueParts) {
        int valueBytes = 0;
        for (var part : valueParts) valueBytes += part.remaining();
        var head = ByteBuffer.allocate(RECORD_HEADER_BYTES + key.length);
        head.put(type).putInt(key.length).putInt(valueBytes).put(key);
        fragments.add(head.flip());
        for (var part : valueParts) {
            if (part.hasRemaining()) fragments.add(part);
        }
        recordCount++;
    }

    /**
     * Returns false at the end of the file, or if it cannot be read. The receiver then reads the records that its part
     * does not cover.
     */
    private boolean encodeCheckpointPart() {
        if (checkpoint == null || checkpointOffset == checkpointBytes) return false;
        var part = ByteBuffer.allocate((int) Math.min(chunkBytes, checkpointBytes - checkpointOffset));
        try {
            if (checkpoint.read(part, checkpointOffset) <= 0) return false;
        } catch (IOException e) {
            return false;
        }
        checkpointOffset += part.position();
        encodeRecord(CHECKPOINT, new byte[0], part.flip());
        return true;
    }

    private void encodeTrailer() {
        trailerEncoded = true;
        fragments.add(ByteBuffer.allocate(TRAILER_BYTES)
                .put(TRAILER)
                .putLong(recordCount)
                .flip());
    }

    /** Idempotent. */
    @Override
    public void close() {
        closeQuietly(checkpoint);
        checkpoint = null;
        if (records != null) records.close();
        view.close();
    }

    private static void closeQuietly(Disk.@Nullable DiskFile file) {
        try {
            if (file != null) file.close();
        } catch (IOException ignored) {
            // The file was only read.
        }
    }
}
