package io.actd.extensions.backup.files;

import com.google.protobuf.InvalidProtocolBufferException;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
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
    /** Whether an invalid record is an error. If not, it ends the file. */
    private final boolean isStrict;

    private final boolean needsEndRecord;
    private final CRC32C crc = new CRC32C();
    private long readBytes;
    private boolean atEnd;

    private ChangeReader(ChangeFile file, long fileBytes, InputStream content, boolean needsEndRecord)
            throws IOException {
        this.file = file;
        this.fileBytes = fileBytes;
        this.in = new DataInputStream(content);
        this.isStrict = file.isFinished() || file.isEncrypted();
        this.needsEndRecord = needsEndRecord;
        var magic = in.readNBytes(ChangeRecord.MAGIC.length);
        if (Arrays.equals(magic, ChangeRecord.MAGIC)) {
            crc.update(magic);
            readBytes = magic.length;
        } else {
            atEnd = true;
            if (isStrict) {
                close();
                throw new IOException(file.path() + " is not a change file, or has a newer format");
            }
        }
    }

    /** Opens a plain file. */
    static ChangeReader open(ChangeFile listed) throws IOException {
        // The recorder may have finished the file, and so renamed it, since it was listed.
        var file = listed.isFinished() || Files.exists(listed.path()) ? listed : listed.finished();
        long bytes = Files.size(file.path());
        var content = new BufferedInputStream(Files.newInputStream(file.path()), 1 << 16);
        return new ChangeReader(file, bytes, content, file.isFinished());
    }

    /** Opens the content of an encrypted file. That of a journal has only whole records, but no end record. */
    static ChangeReader ofDecrypted(ChangeFile file, byte[] content, boolean hasEndRecord) throws IOException {
        return new ChangeReader(file, content.length, new ByteArrayInputStream(content), hasEndRecord);
    }

    /** Reads a plain file to its end, and returns the closed reader. */
    static ChangeReader readAll(ChangeFile file) throws IOException {
        try (var reader = open(file)) {
            while (reader.next() != null) {}
            return reader;
        }
    }

    /** The next record; null after the last record. */
    @Nullable
    ChangeRecord next() throws IOException {
        if (atEnd) return null;
        atEnd = true; // unless a complete record follows
        try {
            var head = in.readNBytes(ChangeRecord.HEADER_BYTES);
            if (head.length == 0 && !needsEndRecord) return null;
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
        if (isStrict) throw new IOException(file.path() + " is corrupt at byte " + readBytes + ": " + reason);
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
