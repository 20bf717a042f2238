package io.actd.persistence.snapshot;

import io.actd.persistence.backend.Bucket;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads a copy slice by slice; holds one slice and one row. It hands out only rows whose checksum was right. */
final class SnapshotDecoder {
    /** Takes what is read, in order. */
    interface Sink {
        void header(SnapshotHeader header);

        void row(Bucket bucket, byte[] key, byte[] value);
    }

    private final Sink sink;
    private final CRC32C crc = new CRC32C();
    /** The bytes between position and limit were not handed out yet. */
    private ByteBuffer pending = ByteBuffer.allocate(0);

    private @Nullable SnapshotHeader header;
    private long rowCount;
    private boolean ended;

    SnapshotDecoder(Sink sink) {
        this.sink = sink;
    }

    /** True once the trailer was read and right. */
    boolean hasEnded() {
        return ended;
    }

    /** @throws CorruptSnapshotException if this is not the next slice, or not as it was sent */
    void add(ByteBuffer slice) {
        int length = slice.remaining() - SnapshotEncoder.CHECKSUM_BYTES;
        if (length <= 0) throw new CorruptSnapshotException("slice of " + slice.remaining() + " bytes");
        var content = slice.slice(slice.position(), length);
        crc.update(content.duplicate());
        int stated = slice.getInt(slice.position() + length);
        if (stated != (int) crc.getValue()) throw new CorruptSnapshotException("wrong checksum behind row " + rowCount);
        append(content);
        while (decodeNext()) {}
        if (ended && pending.hasRemaining()) throw new CorruptSnapshotException("bytes behind the trailer");
    }

    private void append(ByteBuffer content) {
        int held = pending.remaining();
        int needed = held + content.remaining();
        if (pending.capacity() < needed) {
            // Twice what is needed if a row spans slices, so that growing costs no more than the row itself.
            pending = ByteBuffer.allocate(held > 0 ? 2 * needed : needed).put(pending);
        } else if (pending.position() > 0) {
            pending.compact();
        } else {
            pending.position(held).limit(needed); // a row that spans slices is not moved with each
        }
        pending.put(content).flip();
    }

    private boolean decodeNext() {
        if (!pending.hasRemaining() || ended) return false;
        if (header == null) {
            header = SnapshotHeader.decode(pending);
            if (header != null) sink.header(header);
            return header != null;
        }
        return pending.get(pending.position()) == SnapshotEncoder.TRAILER ? decodeTrailer() : decodeRow();
    }

    private boolean decodeTrailer() {
        if (pending.remaining() < SnapshotEncoder.TRAILER_BYTES) return false;
        pending.get();
        long sent = pending.getLong();
        if (sent != rowCount) throw new CorruptSnapshotException(rowCount + " rows arrived of " + sent);
        ended = true;
        return true;
    }

    private boolean decodeRow() {
        if (pending.remaining() < SnapshotEncoder.ROW_HEAD_BYTES) return false;
        int at = pending.position();
        int keyBytes = pending.getInt(at + 1);
        int valueBytes = pending.getInt(at + 1 + Integer.BYTES);
        if (keyBytes < 0 || valueBytes < 0)
            throw new CorruptSnapshotException("row of negative size behind row " + rowCount);
        if (pending.remaining() < (long) SnapshotEncoder.ROW_HEAD_BYTES + keyBytes + valueBytes) return false;
        var bucket = Bucket.ofNumber(pending.get());
        if (bucket == null) throw new CorruptSnapshotException("unknown bucket behind row " + rowCount);
        pending.position(at + SnapshotEncoder.ROW_HEAD_BYTES);
        var key = new byte[keyBytes];
        var value = new byte[valueBytes];
        pending.get(key).get(value);
        rowCount++;
        sink.row(bucket, key, value);
        return true;
    }
}
