package io.actd.persistence.mvcc.checkpoint;

import com.google.common.collect.AbstractIterator;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.environment.Disk.DiskFile;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.persistence.mvcc.revision.WriteListener;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The file of an {@link IndexCheckpoint}. Each segment is a sorted run of the changes since the previous segment, and
 * the first one has the whole index. A segment counts only if it is intact up to the end of its trailer. Blocking I/O;
 * not thread-safe.
 *
 * <pre>
 *   file    = segment*
 *   segment = frame* frame                            chunks of {@link KeyChange.RunWriter}, and then the trailer
 *   frame   = length:u32 crc:u32 position:u64 type:u8 content
 * </pre>
 *
 * The length and the CRC-32C cover the rest of the frame. The position is that of the frame in the file.
 */
final class CheckpointFile implements AutoCloseable {
    // A change of the format needs new types, so that other versions of actd ignore the file.
    private static final byte CHUNK = 1;
    private static final byte TRAILER = 2;

    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    private static final int PREFIX_BYTES = Long.BYTES + 1;
    /** A damaged length must not exhaust the heap. */
    private static final int MAX_FRAME_BYTES = 16 << 20;

    /**
     * The end of a segment.
     *
     * @param revision this segment and the earlier ones have the index as of this revision
     * @param changes the number of changes in this segment
     * @param lastKey the key of the store's newest record at that revision
     * @param lastChecksum the CRC-32C of that record, which ties the checkpoint to the history of one store
     * @param listenerStates see {@link WriteListener#save}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Trailer(long revision, long changes, byte[] lastKey, int lastChecksum, List<byte[]> listenerStates) {}

    /** A segment has its chunks between the first two offsets, and its trailer between the last two. */
    record Segment(long start, long trailerStart, long end, Trailer trailer) {}

    private final DiskFile file;

    /** Takes ownership of the file. */
    CheckpointFile(DiskFile file) {
        this.file = file;
    }

    /** Returns the intact segments at the start of the file. */
    List<Segment> verify() throws IOException {
        var segments = new ArrayList<Segment>();
        long at = 0;
        for (var frame = read(at); frame != null; frame = read(at)) {
            long next = at + HEADER_BYTES + frame.limit();
            byte type = frame.get();
            if (type != CHUNK && type != TRAILER) break;
            if (type == TRAILER) {
                segments.add(new Segment(segments.isEmpty() ? 0 : segments.getLast().end, at, next, decode(frame)));
            }
            at = next;
        }
        return segments;
    }

    /**
     * Returns the chunks of a verified segment. The iterator throws {@link UncheckedIOException} if they cannot be read
     * again.
     */
    Iterator<ByteBuffer> chunks(Segment segment) {
        return new AbstractIterator<>() {
            private long at = segment.start;

            @Override
            protected @Nullable ByteBuffer computeNext() {
                if (at == segment.trailerStart) return endOfData();
                return UncheckedIo.get(() -> {
                    var frame = read(at);
                    if (frame == null) throw new IOException("it has changed at byte " + at);
                    at += HEADER_BYTES + frame.limit();
                    return frame.position(PREFIX_BYTES);
                });
            }
        };
    }

    /** Passes on the changes of a verified segment. */
    void forEachChange(Segment segment, Consumer<KeyChange> changes) {
        for (var run = new KeyChange.RunReader(chunks(segment)); run.next(); ) changes.accept(run.current);
    }

    /** Returns a frame, positioned at its type, or null if it is not intact. */
    private @Nullable ByteBuffer read(long at) throws IOException {
        var header = ByteBuffer.allocate(HEADER_BYTES);
        int length = file.readFully(header, at) ? header.getInt(0) : 0;
        if (length < PREFIX_BYTES || length > MAX_FRAME_BYTES) return null;
        var frame = ByteBuffer.allocate(length);
        if (!file.readFully(frame, at + HEADER_BYTES) || Checksum.of(frame.array()) != header.getInt(Integer.BYTES)) {
            return null;
        }
        return frame.flip().getLong() == at ? frame : null;
    }

    /** Drops whatever an interrupted save has left after this offset. */
    void truncate(long size) throws IOException {
        if (file.size() < size) throw new IOException("it is shorter than what was written to it");
        if (file.size() == size) return;
        file.truncate(size);
        file.sync();
    }

    /** Writes a chunk at an offset, and returns the offset after it. */
    long writeChunk(long at, ByteBuffer chunk) throws IOException {
        return write(at, CHUNK, chunk);
    }

    /** Writes a trailer at an offset, and returns the offset after it. */
    long writeTrailer(long at, Trailer trailer) throws IOException {
        return write(at, TRAILER, encode(trailer));
    }

    void sync() throws IOException {
        file.sync();
    }

    private long write(long at, byte type, ByteBuffer content) throws IOException {
        int length = PREFIX_BYTES + content.remaining();
        if (length > MAX_FRAME_BYTES) throw new IOException("a key is too long for it");
        var frame = ByteBuffer.allocate(HEADER_BYTES + length);
        var body = frame.slice(HEADER_BYTES, length).putLong(at).put(type).put(content);
        frame.putInt(length).putInt(Checksum.of(body.flip()));
        file.write(frame.rewind(), at);
        return at + HEADER_BYTES + length;
    }

    private static ByteBuffer encode(Trailer trailer) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = CodedOutputStream.newInstance(bytes);
        out.writeInt64NoTag(trailer.revision);
        out.writeInt64NoTag(trailer.changes);
        out.writeByteArrayNoTag(trailer.lastKey);
        out.writeFixed32NoTag(trailer.lastChecksum);
        for (var state : trailer.listenerStates) out.writeByteArrayNoTag(state);
        out.flush();
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    private static Trailer decode(ByteBuffer content) throws IOException {
        var in = CodedInputStream.newInstance(content);
        var states = new ArrayList<byte[]>();
        var trailer = new Trailer(in.readInt64(), in.readInt64(), in.readByteArray(), in.readFixed32(), states);
        while (!in.isAtEnd()) states.add(in.readByteArray());
        return trailer;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
