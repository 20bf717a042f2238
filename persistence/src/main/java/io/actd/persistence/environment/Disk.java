package io.actd.persistence.environment;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** The file system interface. A simulated disk may lose everything that was not synced. */
public interface Disk {
    /** Returns whether there is a file or directory at the path. */
    boolean exists(Path path);

    /** Returns whether there is a directory at the path. */
    boolean isDirectory(Path path);

    /** Returns the sorted file names in a directory, or an empty list if it does not exist. */
    List<String> list(Path directory) throws IOException;

    /** Creates a directory and any missing parents with mode 0700, and makes their names durable. */
    void createDirectories(Path directory) throws IOException;

    /** Opens a file for reading and writing, and creates it with mode 0600 if it is missing. */
    DiskFile open(Path file) throws IOException;

    /** Opens an existing file for reading. */
    DiskFile openReadOnly(Path file) throws IOException;

    /** Returns the content of an existing file, which must be smaller than 2 GiB. */
    default byte[] readAll(Path path) throws IOException {
        try (var file = openReadOnly(path)) {
            var bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.readFully(bytes, 0);
            return bytes.array();
        }
    }

    /** Renames atomically within one file system. Durable only after {@link #syncDirectory} of the parent. */
    void rename(Path from, Path to) throws IOException;

    /** Deletes a file, or a directory recursively, if it exists. */
    void delete(Path path) throws IOException;

    /**
     * Returns the free bytes available to files in an existing directory, or {@link Long#MAX_VALUE} if the file system
     * reports no size. Other processes may use the space at any time. Cheap to call.
     */
    long usableBytes(Path directory) throws IOException;

    /**
     * Returns the size of the volume that has this path or would have it, or {@link Long#MAX_VALUE} if it is unknown.
     */
    default long totalBytes(Path path) {
        return Long.MAX_VALUE;
    }

    /** Makes names created, renamed or deleted in this directory durable. */
    void syncDirectory(Path directory) throws IOException;

    /**
     * Runs a task once or several times, in parallel if the disk has idle threads for reads. Returns when all runs have
     * ended, and throws what one of them has thrown.
     */
    default void readInParallel(Runnable reads) {
        reads.run();
    }

    /** An open file. */
    interface DiskFile extends AutoCloseable {
        long size() throws IOException;

        /**
         * Reads up to {@code into.remaining()} bytes at {@code position}. Returns their number, or -1 at the end of the
         * file.
         */
        int read(ByteBuffer into, long position) throws IOException;

        /** Fills the buffer from {@code position} on. Returns false if the file ends first. */
        default boolean readFully(ByteBuffer into, long position) throws IOException {
            for (long start = position - into.position(); into.hasRemaining(); ) {
                if (read(into, start + into.position()) <= 0) return false;
            }
            return true;
        }

        /**
         * Loads the bytes around a position into the operating system's page cache, if that displaces nothing. It is
         * only a hint.
         */
        default void readAround(long position) throws IOException {}

        /** Writes all remaining bytes of the buffer, starting at {@code position}. */
        void write(ByteBuffer bytes, long position) throws IOException;

        /**
         * Writes zeros from one offset up to another, one page at a time. Linux caches a larger write in a large folio,
         * and charges the whole folio to the process as written whenever a few bytes of it change.
         */
        default void writeZeros(long from, long to) throws IOException {
            int pageBytes = 4096;
            var zeros = ByteBuffer.allocate(pageBytes);
            for (long at = from; at < to; at += zeros.limit()) {
                zeros.clear().limit((int) Math.min(pageBytes - at % pageBytes, to - at));
                write(zeros, at);
            }
        }

        /** Returns only when everything written is durable. A failure leaves the file in an unknown state. */
        void sync() throws IOException;

        /**
         * Like {@link #sync}, but it may run while the caller writes on. The caller must check the result before it
         * relies on any later sync.
         */
        default Future<?> startSync() throws IOException {
            sync();
            return CompletableFuture.completedFuture(null);
        }

        void truncate(long size) throws IOException;

        /** Reserves space up to {@code size}; the new bytes read as zero. */
        void preallocate(long size) throws IOException;

        /**
         * Tries to acquire an exclusive lock without blocking. {@link #close} releases it. On a real disk, so does
         * closing any other handle of the same file in this process.
         */
        boolean tryLock() throws IOException;

        @Override
        void close() throws IOException;
    }
}
