package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.PublicKeys;
import io.actd.persistence.backend.Compressor;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * Writes a change file. The file has a temporary name until it has been finished. If the process is killed earlier, all
 * synced records remain readable. Not thread-safe.
 */
public final class ChangeWriter implements AutoCloseable {
    private final ChangeOutput output;
    private final CRC32C crc;
    private final Compressor compressor = new Compressor();

    /** @param crc checksum of what the output already has */
    private ChangeWriter(ChangeOutput output, CRC32C crc) {
        this.output = output;
        this.crc = crc;
    }

    /** @param file an unfinished file */
    static ChangeWriter create(ChangeFile file) throws IOException {
        return begin(PlainChangeOutput.create(file));
    }

    /** @param file an unfinished file with the name of a journal */
    static ChangeWriter create(ChangeFile file, PublicKeys keys) throws IOException {
        return begin(new EncryptedChangeOutput(file, keys));
    }

    private static ChangeWriter begin(ChangeOutput output) {
        var crc = new CRC32C();
        crc.update(ChangeRecord.MAGIC);
        return new ChangeWriter(output, crc);
    }

    /** Finishes a plain file that a killed process left, without its incomplete last record. */
    public static void recoverUnfinished(ChangeFile unfinished) throws IOException {
        long validBytes = ChangeReader.readAll(unfinished).readBytes();
        if (validBytes == 0) {
            Files.delete(unfinished.path());
            return;
        }
        try (var channel = FileChannel.open(unfinished.path(), StandardOpenOption.WRITE)) {
            channel.truncate(validBytes).position(validBytes);
            var crc = ChangeReader.readAll(unfinished).crc();
            new ChangeWriter(new PlainChangeOutput(unfinished, channel), crc)
                    .finish(unfinished.time().toEpochMilli());
        }
    }

    /** Adds a record. It is durable only after {@link #force}. */
    public void append(ChangeRecord record) throws IOException {
        var message = ByteBuffer.wrap(record.message().toByteArray());
        boolean mayCompress = record.message() instanceof ReadLogResponse page
                && page.getEntriesCount() > 0
                && message.remaining() <= ChangeRecord.MAX_COMPRESSED_PAGE_BYTES;
        var block = mayCompress ? compressor.compress(message) : null;
        if (block == null) {
            output.append(record, encode(ChangeRecord.type(record.message()), record.millis(), message));
        } else {
            var length = ByteBuffer.allocate(Integer.BYTES).putInt(0, message.remaining());
            output.append(record, encode(ChangeRecord.COMPRESSED_PAGE, record.millis(), length, block));
        }
    }

    private byte[] encode(byte type, long millis, ByteBuffer... message) {
        int messageBytes = 0;
        for (var part : message) messageBytes += part.remaining();
        int checked = ChangeRecord.HEADER_BYTES + messageBytes;
        var record = new byte[checked + ChangeRecord.CHECKSUM_BYTES];
        var buffer = ByteBuffer.wrap(record).putInt(messageBytes).put(type).putLong(millis);
        for (var part : message) buffer.put(part);
        crc.update(record, 0, checked);
        buffer.putInt(checked, (int) crc.getValue());
        return record;
    }

    /** Whether the file should be finished, because it has grown too large. */
    public boolean isFull() {
        return output.isFull();
    }

    /** Makes all records durable. */
    public void force() throws IOException {
        output.force();
    }

    /** Appends the end record, syncs the file, and renames it to its final name, which it returns. */
    public Path finish(long millis) throws IOException {
        return output.finish(encode(ChangeRecord.END, millis));
    }

    @Override
    public void close() throws IOException {
        output.close();
    }
}
