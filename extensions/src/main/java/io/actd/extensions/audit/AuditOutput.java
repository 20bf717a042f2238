package io.actd.extensions.audit;

import io.actd.persistence.environment.RotatingFile;
import java.io.Closeable;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** Where the lines of the audit log end up. All methods may block. Not thread-safe. */
sealed interface AuditOutput extends Closeable {
    /**
     * Opens the stream or the file that {@code --audit-log} names. It bypasses {@code System.out} and
     * {@code System.err}, which drop lines and hide errors.
     *
     * @throws IOException if the file cannot be opened
     */
    static AuditOutput open(AuditSettings settings) throws IOException {
        return switch (settings.file().toString()) {
            case "stdout" -> new ToStream(new FileOutputStream(FileDescriptor.out));
            case "stderr" -> new ToStream(new FileOutputStream(FileDescriptor.err));
            default -> new ToFile(new RotatingFile(settings.file(), settings.rotation()));
        };
    }

    /** Returns the size up to which lines are joined for one write. */
    int chunkBytes();

    void write(byte[] lines) throws IOException;

    /** A file, whose chunks are small compared with the size at which it is rotated. */
    record ToFile(RotatingFile file) implements AuditOutput {
        @Override
        public int chunkBytes() {
            return 256 << 10;
        }

        @Override
        public void write(byte[] lines) throws IOException {
            file.reopenIfMoved();
            file.write(lines, 0, lines.length);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    /** A standard stream, which the member's log may share. */
    record ToStream(OutputStream stream) implements AuditOutput {
        /** Returns Linux's {@code PIPE_BUF}. Another thread's write to a pipe can split only a longer one. */
        @Override
        public int chunkBytes() {
            return 4096;
        }

        @Override
        public void write(byte[] lines) throws IOException {
            stream.write(lines);
        }

        /** Leaves the stream open, because the process and a member that reopens still need it. */
        @Override
        public void close() {}
    }
}
