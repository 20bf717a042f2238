package io.actd.persistence.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.Arrays;

/** A sliding read buffer over a file. */
final class FileWindow {
    private static final int WINDOW_BYTES = 256 * 1024;
    private static final byte[] ZEROS = new byte[WINDOW_BYTES];

    private final Segment segment;
    final long size;
    private byte[] window = new byte[WINDOW_BYTES];
    private long windowOffset;
    private int windowLength;

    /** Reads the file as if it ended at {@code size}. */
    FileWindow(Segment segment, long size) {
        this.segment = segment;
        this.size = size;
    }

    /** The bytes that {@link #load} has read; valid until it is called again. */
    byte[] bytes() {
        return window;
    }

    /** Loads a range of the file, and returns its offset in {@link #bytes}. */
    int load(long from, int length) throws IOException {
        if (from >= windowOffset && from + length <= windowOffset + windowLength) return (int) (from - windowOffset);
        if (length > window.length) window = new byte[length];
        int requested = (int) Math.min(window.length, size - from);
        windowLength = 0; // in case the read fails
        if (!read(from, requested)) throw new IOException("file became shorter while read");
        windowOffset = from;
        windowLength = requested;
        return 0;
    }

    /** An unreadable sector has lost its records, just as one with a wrong checksum has. */
    private boolean read(long from, int length) throws ClosedChannelException {
        try {
            return segment.file().readFully(ByteBuffer.wrap(window, 0, length), from);
        } catch (ClosedChannelException e) {
            throw e;
        } catch (IOException e) {
            throw new CorruptWalException(segment.path(), from, "cannot read " + length + " bytes: " + e.getMessage());
        }
    }

    /** Returns true if the range has only zeros. Bytes past the end count as zero. */
    boolean isZero(long from, long to) throws IOException {
        long end = Math.min(to, size);
        for (long at = from; at < end; ) {
            int length = (int) Math.min(WINDOW_BYTES, end - at);
            int start = load(at, length);
            if (!Arrays.equals(window, start, start + length, ZEROS, 0, length)) return false;
            at += length;
        }
        return true;
    }
}
