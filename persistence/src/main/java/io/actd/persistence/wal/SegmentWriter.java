package io.actd.persistence.wal;

import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static io.actd.persistence.backend.Varints.putVarint;

import io.actd.persistence.environment.Disk.DiskFile;
import io.actd.protocol.wal.ConfState;
import io.actd.protocol.wal.Metadata;
import io.actd.protocol.wal.SnapshotMarkRecord;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Appends encoded records to a segment and maintains the WAL's rolling checksum (spec FM-12).
 *
 * <p>Records are collected in a buffer that is reused across segments, and {@link #flush} writes it in one call. A
 * larger batch is split at sector boundaries, so that a crash leaves no sector half written, which
 * {@link TornWriteDetector} relies on. This class never syncs. Every scalar is written, including zeros (spec FM-3).
 */
final class SegmentWriter {
    private static final int BUFFER_BYTES = 1 << 20;
    private static final int MAX_FRAME_HEADER_BYTES = 32;
    private static final byte[] NOTHING = new byte[0];

    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private final byte[] prefixBytes = new byte[64];
    private final ByteBuffer prefix = ByteBuffer.wrap(prefixBytes);
    private final Crc32c crc = new Crc32c();
    private DiskFile file;
    private long flushedBytes;

    /**
     * Continues a segment.
     *
     * @param positionBytes the offset of the next record
     * @param rollingCrc the WAL's checksum up to that offset
     */
    SegmentWriter(DiskFile file, long positionBytes, int rollingCrc) {
        this.file = file;
        this.flushedBytes = positionBytes;
        crc.startFrom(rollingCrc);
    }

    /** Continues at the start of another, empty file. The buffer must have been flushed. */
    void moveTo(DiskFile next) {
        if (buffer.position() != 0) throw new IllegalStateException("unflushed bytes");
        file = next;
        flushedBytes = 0;
    }

    /** Returns the size of this segment, including buffered bytes. */
    long positionBytes() {
        return flushedBytes + buffer.position();
    }

    void flush() throws IOException {
        if (buffer.position() == 0) return;
        buffer.flip();
        int length = buffer.limit();
        file.write(buffer, flushedBytes);
        flushedBytes += length;
        buffer.clear();
    }

    /** Frees buffer space by writing all complete sectors. */
    private void spill() throws IOException {
        int end = buffer.position();
        int aligned = (int) (TornWriteDetector.sectorOf(flushedBytes + end) - flushedBytes);
        buffer.limit(aligned).position(0);
        file.write(buffer, flushedBytes);
        flushedBytes += aligned;
        buffer.limit(end).position(aligned);
        buffer.compact();
    }

    /** Writes the checksum so far, the first record of a segment (spec FM-13). */
    void writeCrc() throws IOException {
        int value = crc.value();
        int length = 3 + computeUInt32SizeNoTag(value);
        writeFrameHeader(length, RecordFrame.CRC, value);
        pad(RecordFrame.padding(length));
    }

    void writeMetadata(WalMetadata metadata) throws IOException {
        writeRecord(
                RecordFrame.METADATA,
                Metadata.newBuilder()
                        .setNodeID(metadata.memberId())
                        .setClusterID(metadata.clusterId())
                        .build()
                        .toByteArray());
    }

    void writeEntry(Entry entry) throws IOException {
        prefix.clear();
        prefix.put((byte) 0x08).put(typeOf(entry));
        putVarint(prefix.put((byte) 0x10), entry.term());
        putVarint(prefix.put((byte) 0x18), entry.index());
        var payload = entry.payload().bytes();
        if (payload.length > 0) putVarint(prefix.put((byte) 0x22), payload.length);
        writeRecord(RecordFrame.ENTRY, prefix.position(), payload);
    }

    void writeHardState(HardState hardState) throws IOException {
        prefix.clear();
        putVarint(prefix.put((byte) 0x08), hardState.currentTerm());
        putVarint(prefix.put((byte) 0x10), hardState.votedFor());
        putVarint(prefix.put((byte) 0x18), hardState.commitIndex());
        writeRecord(RecordFrame.STATE, prefix.position(), NOTHING);
    }

    void writeSnapshot(SnapshotMetadata snapshot) throws IOException {
        var message = SnapshotMarkRecord.newBuilder().setIndex(snapshot.index()).setTerm(snapshot.term());
        if (snapshot.index() > 0) { // spec FM-17
            message.setConfState(ConfState.newBuilder()
                    .addAllVoters(snapshot.membership().voters())
                    .addAllLearners(snapshot.membership().learners())
                    .setAutoLeave(false));
        }
        writeRecord(RecordFrame.SNAPSHOT, message.build().toByteArray());
    }

    private void writeRecord(int type, byte[] data) throws IOException {
        writeRecord(type, 0, data);
    }

    /** Writes a record whose data is the content of {@link #prefix}, followed by {@code rest}. */
    private void writeRecord(int type, int prefixLength, byte[] rest) throws IOException {
        crc.update(prefixBytes, 0, prefixLength);
        crc.update(rest, 0, rest.length);
        int dataBytes = prefixLength + rest.length;
        int value = crc.value();
        int length = 4 + computeUInt32SizeNoTag(value) + computeUInt32SizeNoTag(dataBytes) + dataBytes;
        writeFrameHeader(length, type, value);
        putVarint(buffer.put((byte) 0x1a), dataBytes);
        put(prefixBytes, prefixLength);
        put(rest, rest.length);
        pad(RecordFrame.padding(length));
    }

    private void writeFrameHeader(int length, int type, int crcValue) throws IOException {
        if (buffer.remaining() < MAX_FRAME_HEADER_BYTES) spill();
        buffer.putLong(RecordFrame.word(length));
        buffer.put((byte) 0x08).put((byte) type);
        putVarint(buffer.put((byte) 0x10), crcValue & 0xFFFFFFFFL);
    }

    private void put(byte[] bytes, int length) throws IOException {
        int done = 0;
        while (done < length) {
            if (!buffer.hasRemaining()) spill();
            int part = Math.min(buffer.remaining(), length - done);
            buffer.put(bytes, done, part);
            done += part;
        }
    }

    private void pad(int bytes) throws IOException {
        if (buffer.remaining() < bytes) spill();
        for (int i = 0; i < bytes; i++) buffer.put((byte) 0);
    }

    /** Spec FM-15. */
    private static byte typeOf(Entry entry) {
        return switch (entry.type()) {
            case NORMAL -> 0;
            case CONF_CHANGE -> 1;
        };
    }
}
