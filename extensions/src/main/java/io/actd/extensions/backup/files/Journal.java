package io.actd.extensions.backup.files;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The format of an encrypted change file that is not finished. An encrypted message can only be read once it has ended,
 * so a journal has a message of its own for each record. The package comment has the layout. Reading it needs no key.
 *
 * @param messages the encrypted messages of the valid frames, in order
 * @param end where the last valid frame ends the log; null if there is none
 * @param validBytes the length of the part that has these frames
 * @param isCorrupt whether a frame other than the last is invalid. Each frame is synced before the next is written, so
 *     a crash cannot cause that
 */
record Journal(List<byte[]> messages, @Nullable LogEnd end, int validBytes, boolean isCorrupt) {
    static final byte[] MAGIC = "actdjnl1".getBytes(StandardCharsets.US_ASCII);
    private static final int LENGTHS_BYTES = 2 * Integer.BYTES;
    private static final int HEADER_BYTES = LENGTHS_BYTES + Integer.BYTES;

    static ByteBuffer frame(LogEnd end, byte[] message) {
        var text = end.text().getBytes(StandardCharsets.US_ASCII);
        var frame = ByteBuffer.allocate(HEADER_BYTES + text.length + message.length + Integer.BYTES);
        frame.putInt(text.length).putInt(message.length).putInt(crc(frame.array(), 0, LENGTHS_BYTES));
        frame.put(text).put(message);
        return frame.putInt(crc(frame.array(), 0, frame.position())).flip();
    }

    static boolean hasMagic(byte[] bytes) {
        return bytes.length >= MAGIC.length && Arrays.equals(MAGIC, 0, MAGIC.length, bytes, 0, MAGIC.length);
    }

    /** Parses a journal up to its first invalid frame. */
    static Journal parse(byte[] bytes) {
        var messages = new ArrayList<byte[]>();
        if (!hasMagic(bytes)) return new Journal(messages, null, 0, !isZero(bytes, 0) && bytes.length > MAGIC.length);
        var numbers = ByteBuffer.wrap(bytes);
        LogEnd end = null;
        int start = MAGIC.length;
        while (bytes.length - start >= HEADER_BYTES) {
            if (numbers.getInt(start + LENGTHS_BYTES) != crc(bytes, start, LENGTHS_BYTES)) {
                return new Journal(messages, end, start, !isZero(bytes, start + HEADER_BYTES));
            }
            long textEnd = start + HEADER_BYTES + Integer.toUnsignedLong(numbers.getInt(start));
            long messageEnd = textEnd + Integer.toUnsignedLong(numbers.getInt(start + Integer.BYTES));
            long frameEnd = messageEnd + Integer.BYTES;
            if (frameEnd > bytes.length) break;
            var text = new String(
                    Arrays.copyOfRange(bytes, start + HEADER_BYTES, (int) textEnd), StandardCharsets.US_ASCII);
            boolean isValid = numbers.getInt((int) messageEnd) == crc(bytes, start, (int) messageEnd - start);
            if (!isValid || !text.matches(LogEnd.FORM)) {
                return new Journal(messages, end, start, frameEnd < bytes.length);
            }
            messages.add(Arrays.copyOfRange(bytes, (int) textEnd, (int) messageEnd));
            end = LogEnd.parse(text);
            start = (int) frameEnd;
        }
        return new Journal(messages, end, start, false);
    }

    /** Returns this journal, or throws if it is corrupt. */
    Journal requireIntact(Path file) throws IOException {
        if (isCorrupt) throw new IOException(file + " is corrupt at byte " + validBytes + ": checksum mismatch");
        return this;
    }

    /** After a loss of power, a file can end with zeros. */
    private static boolean isZero(byte[] bytes, int from) {
        for (int i = from; i < bytes.length; i++) {
            if (bytes[i] != 0) return false;
        }
        return true;
    }

    private static int crc(byte[] bytes, int offset, int length) {
        return Hashing.crc32c().hashBytes(bytes, offset, length).asInt();
    }
}
