package io.actd.extensions.api.tool;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes a file that is encrypted to public keys, and that only its owner can open. If it is closed without
 * {@link #finish}, it lacks its end, so every reader refuses it. Not thread-safe.
 */
public final class EncryptedFile extends OutputStream {
    private final Path path;
    private final FileChannel channel;
    private final OutputStream plain;

    /** Creates or replaces the file. */
    public EncryptedFile(Path path, PublicKeys keys) throws IOException {
        this.path = path;
        Files.deleteIfExists(path);
        this.channel = OwnerOnlyFile.create(path);
        try {
            this.plain = keys.encrypt(new Output());
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    @Override
    public void write(int oneByte) throws IOException {
        plain.write(oneByte);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        plain.write(bytes, offset, length);
    }

    /** Ends the encrypted message, and syncs the file. */
    public void finish() throws IOException {
        plain.close();
        channel.force(true);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    /** Names the file in errors, and leaves it open for the sync. */
    private final class Output extends FilterOutputStream {
        Output() {
            super(Channels.newOutputStream(channel));
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                out.write(bytes, offset, length);
            } catch (IOException e) {
                throw new IOException(path + ": " + e.getMessage(), e);
            }
        }

        @Override
        public void close() {}
    }
}
