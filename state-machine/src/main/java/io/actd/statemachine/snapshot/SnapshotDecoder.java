package io.actd.statemachine.snapshot;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Decodes a snapshot chunk by chunk, and holds one chunk and one record in memory. It emits only records whose checksum
 * was verified.
 */
final class SnapshotDecoder {

    /**
     * Receives a record. The type is the number of a bucket or a constant of the encoder. The value is valid only
     * during the call.
     */
    interface Sink {
        void accept(byte type, byte[] key, ByteBuffer value);
    }

    private final SnapshotHeader expected;
    private final Sink sink;
    private final CRC32C crc = new CRC32C();
    /** The bytes between position and limit are not decoded yet. */
    private ByteBuffer pending = ByteBuffer.allocate(0);

    private boolean hasHeader;
    private long recordCount;
    private boolean finished;

    SnapshotDecoder(SnapshotHeader expected, Sink sink) {
        this.expected = expected;
        this.sink = sink;
    }

    /** Returns true once a valid trailer was read. */
    boolean isFinished() {
        return finished;
    }

    /**
     * Decodes the next chunk.
     *
     * @throws CorruptSnapshotException if it is out of order or corrupt
     */
    void add(ByteBuffer chunk) {
        int length = chunk.remaining() - SnapshotEncoder.CHECKSUM_BYTES;
        if (length <= 0) throw new CorruptSnapshotException("chunk of " + chunk.remaining() + " bytes");
        var content = chunk.slice(chunk.position(), length);
        crc.update(content.duplicate());
        int stated = chunk.getInt(chunk.position() + length);
        if (stated != (int) crc.getValue()) {
            throw new CorruptSnapshotException("checksum mismatch after record " + recordCount);
        }
        append(content);
        while (decodeNext()) {}
        if (finished && pending.hasRemaining()) throw new CorruptSnapshotException("bytes after the trailer");
    }

    private void append(ByteBuffer content) {
        int held = pending.remaining();
        int needed = held + content.remaining();
        if (pending.capacity() < needed) {
            // Doubles the capacity if a record spans chunks, so that the total copying is linear in its size.
            pending = ByteBuffer.allocate(held > 0 ? 2 * needed : needed).put(pending);
        } else if (pending.position() > 0) {
            pending.compact();
        } else {
            pending.position(held).limit(needed); // a record that spans chunks is not moved again for each one
        }
        pending.put(content).flip();
    }

    private boolean decodeNext() {
        if (!pending.hasRemaining() || finished) return false;
        if (!hasHeader) return decodeHeader();
        return pending.get(pending.position()) == SnapshotEncoder.TRAILER ? decodeTrailer() : decodeRecord();
    }

    private boolean decodeHeader() {
        var header = ByteBuffer.wrap(expected.encode());
        if (pending.remaining() < header.limit()) return false;
        if (!pending.slice(pending.position(), header.limit()).equals(header)) {
            throw new CorruptSnapshotException(
                    "the header is not that of version " + SnapshotHeader.VERSION + " for " + expected);
        }
        pending.position(pending.position() + header.limit());
        hasHeader = true;
        return true;
    }

    private boolean decodeTrailer() {
        if (pending.remaining() < SnapshotEncoder.TRAILER_BYTES) return false;
        pending.get();
        long sent = pending.getLong();
        if (sent != recordCount) throw new CorruptSnapshotException(recordCount + " records received of " + sent);
        finished = true;
        return true;
    }

    private boolean decodeRecord() {
        if (pending.remaining() < SnapshotEncoder.RECORD_HEADER_BYTES) return false;
        int at = pending.position();
        int keyBytes = pending.getInt(at + 1);
        int valueBytes = pending.getInt(at + 1 + Integer.BYTES);
        if (keyBytes < 0 || valueBytes < 0) {
            throw new CorruptSnapshotException("negative record size after record " + recordCount);
        }
        if (pending.remaining() < (long) SnapshotEncoder.RECORD_HEADER_BYTES + keyBytes + valueBytes) return false;
        byte type = pending.get();

        pending.position(at + SnapshotEncoder.RECORD_HEADER_BYTES);
        var key = new byte[keyBytes];
        var value = pending.get(key).slice(pending.position(), valueBytes);
        pending.position(pending.position() + valueBytes);
        recordCount++;
        sink.accept(type, key, value);
        return true;
    }
}
