package io.actd.extensions.backup.files;

import io.actd.persistence.backend.Compressor;
import io.actd.persistence.environment.Platform;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Writes a change file. The file has a temporary name until it has been finished and verified. If the process is killed
 * earlier, all synced records remain readable. Not thread-safe.
 */
public final class ChangeWriter implements AutoCloseable {
    private static final Set<StandardOpenOption> NEW = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);

    private final ChangeFile file;
    private final FileChannel channel;
    private final CRC32C crc;
    private final Compressor compressor = new Compressor();
    private long bytes;

    /** @param crc checksum of the file's first {@code bytes} bytes */
    private ChangeWriter(ChangeFile file, FileChannel channel, CRC32C crc, long bytes) {
        this.file = file;
        this.channel = channel;
        this.crc = crc;
        this.bytes = bytes;
    }

    /** @param file an unfinished file */
    static ChangeWriter create(ChangeFile file) throws IOException {
        var writer =
                new ChangeWriter(file, FileChannel.open(file.path(), NEW, Platform.ownerOnlyFile()), new CRC32C(), 0);
        writer.crc.update(ChangeRecord.MAGIC);
        writer.write(ByteBuffer.wrap(ChangeRecord.MAGIC));
        BackupDirectory.sync(file.path().resolveSibling("."));
        return writer;
    }

    /** Finishes a file that a killed process left, without its incomplete last record. */
    public static void recoverUnfinished(ChangeFile unfinished) throws IOException {
        long validBytes = readAll(unfinished).readBytes();
        if (validBytes == 0) {
            Files.delete(unfinished.path());
            return;
        }
        try (var channel = FileChannel.open(unfinished.path(), StandardOpenOption.WRITE)) {
            channel.truncate(validBytes).position(validBytes);
            new ChangeWriter(unfinished, channel, readAll(unfinished).crc(), validBytes)
                    .finish(unfinished.time().toEpochMilli());
        }
    }

    private static ChangeReader readAll(ChangeFile file) throws IOException {
        try (var reader = new ChangeReader(file)) {
            while (reader.next() != null) {}
            return reader;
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
            append(ChangeRecord.type(record.message()), record.millis(), message);
        } else {
            var length = ByteBuffer.allocate(Integer.BYTES).putInt(0, message.remaining());
            append(ChangeRecord.COMPRESSED_PAGE, record.millis(), length, block);
        }
    }

    private void append(byte type, long millis, ByteBuffer... message) throws IOException {
        int messageBytes = 0;
        for (var part : message) messageBytes += part.remaining();
        int checked = ChangeRecord.HEADER_BYTES + messageBytes;
        var record = new byte[checked + ChangeRecord.CHECKSUM_BYTES];
        var buffer = ByteBuffer.wrap(record).putInt(messageBytes).put(type).putLong(millis);
        for (var part : message) buffer.put(part);
        crc.update(record, 0, checked);
        buffer.putInt(checked, (int) crc.getValue());
        write(buffer.rewind());
    }

    private void write(ByteBuffer some) throws IOException {
        int length = some.remaining();
        try {
            while (some.hasRemaining()) channel.write(some);
        } catch (IOException e) {
            throw new IOException(file.path() + ": " + e.getMessage(), e);
        }
        bytes += length;
    }

    public long bytes() {
        return bytes;
    }

    /** Makes all records durable. */
    public void force() throws IOException {
        channel.force(false);
    }

    /** Appends the end record, syncs and verifies the file, and renames it to its final name, which it returns. */
    public Path finish(long millis) throws IOException {
        append(ChangeRecord.END, millis);
        channel.force(true);
        var finished = file.finished();
        readAll(new ChangeFile(file.path(), file.time(), file.firstRevision(), true));
        Files.move(file.path(), finished.path(), StandardCopyOption.ATOMIC_MOVE);
        BackupDirectory.sync(file.path().resolveSibling("."));
        return finished.path();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
