package io.actd.extensions.api.restore;

import io.actd.persistence.bbolt.BoltFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;

/**
 * A temporary copy of a snapshot that only this object can read. It lets a host without a private key check a snapshot
 * and learn its revision, which needs random access. The file is encrypted with the JDK's AES in counter mode, under a
 * random key that never leaves the memory. Not thread-safe.
 */
public final class ScratchSnapshot extends OutputStream {
    private static final String CIPHER = "AES/CTR/NoPadding";
    private static final int BLOCK_BYTES = 16;

    private final Path path;
    private final SecretKey key;
    private final Cipher writing;
    private final Cipher reading;
    private final FileChannel file;

    /** Creates or replaces the file, which is deleted on closing. On POSIX systems, it loses its name at once. */
    public ScratchSnapshot(Path path) throws IOException {
        this.path = path;
        try {
            key = KeyGenerator.getInstance("AES").generateKey();
            writing = Cipher.getInstance(CIPHER);
            writing.init(Cipher.ENCRYPT_MODE, key, counter(0));
            reading = Cipher.getInstance(CIPHER);
        } catch (GeneralSecurityException e) {
            throw new IOException("the JVM lacks " + CIPHER, e);
        }
        Files.deleteIfExists(path);
        file = FileChannel.open(
                path,
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    private static IvParameterSpec counter(long block) {
        return new IvParameterSpec(
                ByteBuffer.allocate(BLOCK_BYTES).putLong(Long.BYTES, block).array());
    }

    @Override
    public void write(int oneByte) throws IOException {
        write(new byte[] {(byte) oneByte});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) return;
        for (var rest = ByteBuffer.wrap(writing.update(bytes, offset, length)); rest.hasRemaining(); ) file.write(rest);
    }

    /**
     * Verifies every page of what was written, and returns the snapshot's revision.
     *
     * @throws IOException or {@link io.actd.extensions.api.tool.CommandException} if the snapshot is corrupt
     */
    public long verify() throws IOException {
        try (var store = new StoreFile(path, BoltFile.of(new Content()))) {
            return store.read("checking", (bucket, recordKey, value) -> {});
        }
    }

    private final class Content implements BoltFile.Input {
        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public int read(ByteBuffer into, long position) throws IOException {
            int skipped = (int) (position % BLOCK_BYTES);
            var encrypted = ByteBuffer.allocate(skipped + into.remaining()).position(skipped);
            int read = file.read(encrypted, position);
            if (read <= 0) return read;
            try {
                reading.init(Cipher.DECRYPT_MODE, key, counter(position / BLOCK_BYTES));
                into.put(reading.doFinal(encrypted.array(), 0, skipped + read), skipped, read);
            } catch (GeneralSecurityException e) {
                throw new IOException(path + ": " + e.getMessage(), e);
            }
            return read;
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
