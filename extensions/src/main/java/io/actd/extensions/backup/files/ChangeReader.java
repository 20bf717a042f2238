package io.actd.extensions.backup.files;

import com.google.protobuf.InvalidProtocolBufferException;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads a change file. An incomplete record at the end of an unfinished file is ignored. Not thread-safe. */
final class ChangeReader implements AutoCloseable {
    private final ChangeFile file;
    private final long fileBytes;
    private final DataInputStream in;
    private final CRC32C crc = new CRC32C();
    private long readBytes;
    private boolean atEnd;

    ChangeReader(ChangeFile listed) throws IOException {
        // The recorder may have finished the file, and so renamed it, since it was listed.
        this.file = listed.isFinished() || Files.exists(listed.path()) ? listed : listed.finished();
        this.fileBytes = Files.size(file.path());
        this.in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file.path()), 1 << 16));
        var magic = in.readNBytes(ChangeRecord.MAGIC.length);
        if (Arrays.equals(magic, ChangeRecord.MAGIC)) {
            crc.update(magic);
            readBytes = magic.length;
        } else {
            atEnd = true;
            if (file.isFinished()) {
                close();
                throw new IOException(file.path() + " is not a change file, or has a newer format");
            }
        }
    }

    /** The next record; null after the last record. */
    @Nullable
    ChangeRecord next() throws IOException {
        if (atEnd) return null;
        atEnd = true; // unless a complete record follows
        try {
            var head = in.readNBytes(ChangeRecord.HEADER_BYTES);
            if (head.length < ChangeRecord.HEADER_BYTES) return end("it is truncated");
            var numbers = ByteBuffer.wrap(head);
            int messageBytes = numbers.getInt();
            long recordBytes = (long) ChangeRecord.HEADER_BYTES + messageBytes + ChangeRecord.CHECKSUM_BYTES;
            if (messageBytes < 0 || readBytes + recordBytes > fileBytes) return end("it is truncated or corrupt");
            var message = in.readNBytes(messageBytes);
            crc.update(head);
            crc.update(message);
            if (in.readInt() != (int) crc.getValue()) return end("checksum mismatch");
            byte type = numbers.get();
            if (type == ChangeRecord.END) return null;
            readBytes += recordBytes;
            atEnd = false;
            return new ChangeRecord(numbers.getLong(), ChangeRecord.parse(type, message));
        } catch (InvalidProtocolBufferException e) {
            throw new IOException(file.path() + ", byte " + readBytes + ": " + e.getMessage(), e);
        }
    }

    private @Nullable ChangeRecord end(String reason) throws IOException {
        if (file.isFinished()) throw new IOException(file.path() + " is corrupt at byte " + readBytes + ": " + reason);
        return null;
    }

    /** The offset after the last complete record; 0 if even the file header is missing. */
    long readBytes() {
        return readBytes;
    }

    /** The checksum of the bytes read. Invalid after a corrupt record. */
    CRC32C crc() {
        return crc;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
