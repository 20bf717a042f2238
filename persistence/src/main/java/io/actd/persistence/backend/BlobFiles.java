package io.actd.persistence.backend;

import com.google.common.collect.SortedMultiset;
import com.google.common.collect.TreeMultiset;
import io.actd.persistence.environment.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The blob files of a store. Each is a concatenation of values, and is never written again once its writer has left it. Thread-safe. */
final class BlobFiles implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(BlobFiles.class);
    private static final Pattern NAME = Pattern.compile("([0-9a-f]{16})\\.blob");

    /** The JDK copies through a direct buffer of the size of a read, which each thread keeps. */
    private static final int IO_BYTES = 256 << 10;

    /** Syncing more at once would stall the disk for the WAL. */
    private static final int MAX_UNSYNCED_BYTES = 4 << 20;

    // After this many values that each begin shortly after the one before, a reader reads ahead.
    private static final int MIN_SEQUENTIAL_READS = 16;
    private static final int MAX_READ_AHEAD_STEP_BYTES = 32 << 10;
    private static final int READ_AHEAD_BYTES = 128 << 10;
    private static final byte[] NO_BYTES = {};

    private final Disk disk;
    private final Path directory;
    private final Map<Long, Disk.DiskFile> open = new ConcurrentHashMap<>();
    private final AtomicLong sizeBytes = new AtomicLong();
    private volatile boolean closed;

    // Guarded by this.
    /** The sizes of the files that are not obsolete. */
    private final NavigableMap<Long, Long> sizes = new TreeMap<>();
    /** The files that wait for their deletion, by the last epoch whose readers may need them. */
    private final NavigableMap<Long, Long> obsolete = new TreeMap<>();

    private final SortedMultiset<Long> readerEpochs = TreeMultiset.create();
    private long epoch;
    private long lastNumber;

    BlobFiles(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
        try {
            for (var name : disk.list(directory)) {
                var matcher = NAME.matcher(name);
                if (!matcher.matches()) continue;
                lastNumber = Long.parseUnsignedLong(matcher.group(1), 16);
                var file = disk.openReadOnly(path(lastNumber));
                open.put(lastNumber, file);
                grow(lastNumber, file.size());
            }
        } catch (IOException e) {
            try (this) {
                throw failure(e);
            }
        }
    }

    private Path path(long number) {
        return directory.resolve("%016x.blob".formatted(number));
    }

    private synchronized void grow(long number, long bytes) {
        sizes.merge(number, bytes, Long::sum);
        sizeBytes.addAndGet(bytes);
    }

    long sizeBytes() {
        return sizeBytes.get();
    }

    /** Returns the size of each file by its number. */
    synchronized Map<Long, Long> sizes() {
        return new TreeMap<>(sizes);
    }

    boolean isClosed() {
        return closed;
    }

    boolean hasSpace(long bytes) {
        try {
            return disk.usableBytes(directory) > bytes;
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /** Keeps the files of all pointers that the caller reads from the database from now on, until it is closed. */
    synchronized Reader newReader() {
        readerEpochs.add(epoch);
        return new Reader(epoch);
    }

    /** Deletes a file, to which the database durably has no pointer, once the readers that may have seen one are closed. */
    void delete(long number) {
        synchronized (this) {
            sizeBytes.addAndGet(-Objects.requireNonNull(sizes.remove(number)));
            obsolete.put(epoch++, number);
        }
        deleteUnused();
    }

    private void deleteUnused() {
        for (var number = pollUnused(); number != null; number = pollUnused()) {
            try (var file = open.remove(number)) {
                disk.delete(path(number));
            } catch (IOException e) {
                log.warn("failed to delete {}; a defragmentation after the next start will", path(number), e);
            }
        }
    }

    private synchronized @Nullable Long pollUnused() {
        if (closed || obsolete.isEmpty()) return null;
        boolean inUse = !readerEpochs.isEmpty() && readerEpochs.elementSet().first() <= obsolete.firstKey();
        return inUse ? null : obsolete.pollFirstEntry().getValue();
    }

    private RuntimeException failure(IOException e) {
        return closed
                ? new BackendClosedException()
                : new UncheckedIOException("cannot use " + directory + ": " + e.getMessage(), e);
    }

    @Override
    public synchronized void close() {
        closed = true;
        try {
            for (var file : open.values()) file.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot close " + directory, e);
        }
    }

    /** Reads values. One thread at a time. */
    final class Reader implements AutoCloseable {
        private final long startEpoch;
        private boolean released;
        private @Nullable BlobPointer previous;
        private long sequentialReads;
        // The bytes of the previous value's file that were read ahead.
        private byte[] ahead = NO_BYTES;
        private int aheadOffset;
        private int aheadBytes;

        private Reader(long startEpoch) {
            this.startEpoch = startEpoch;
        }

        /** Returns a value, or throws {@link DamagedRecordException} unless it is intact. */
        byte[] read(BlobPointer pointer) {
            var file = open.get(pointer.file());
            if (file == null) throw damaged(pointer, "the file is missing", NO_BYTES);
            var value = new byte[pointer.length()];
            try {
                if (!copyFromReadAhead(file, pointer, value) && readUpTo(file, pointer.offset(), value) < value.length)
                    throw damaged(pointer, "the file is truncated", NO_BYTES);
            } catch (IOException e) {
                if (closed) throw failure(e);
                throw damaged(
                        pointer,
                        "the value at byte " + pointer.offset() + " cannot be read: " + e.getMessage(),
                        NO_BYTES);
            }
            if (Checksum.of(value) == pointer.crc()) return value;
            throw damaged(pointer, "the value at byte " + pointer.offset() + " has a wrong checksum", value);
        }

        /** Like {@link #read}, but returns null for a damaged value. */
        byte @Nullable [] readIfIntact(BlobPointer pointer) {
            try {
                return read(pointer);
            } catch (DamagedRecordException e) {
                return null;
            }
        }

        private DamagedRecordException damaged(BlobPointer pointer, String detail, byte[] found) {
            previous = null; // the fault may be in other bytes that were read ahead
            return new DamagedRecordException(path(pointer.file()), detail, found, pointer.crc());
        }

        /** A scan of small values reads many of them with one system call. Returns false if this value has to be read by itself. */
        private boolean copyFromReadAhead(Disk.DiskFile file, BlobPointer pointer, byte[] value) throws IOException {
            var before = previous;
            previous = pointer;
            boolean follows = before != null
                    && before.file() == pointer.file()
                    && pointer.offset() > before.offset()
                    && pointer.offset() - before.offset() <= MAX_READ_AHEAD_STEP_BYTES;
            sequentialReads = follows ? sequentialReads + 1 : 0;
            if (!follows) aheadBytes = 0;
            if (sequentialReads < MIN_SEQUENTIAL_READS || value.length > MAX_READ_AHEAD_STEP_BYTES) return false;
            if (aheadBytes == 0 || pointer.offset() - aheadOffset + value.length > aheadBytes) {
                if (ahead.length == 0) ahead = new byte[READ_AHEAD_BYTES];
                aheadOffset = pointer.offset();
                aheadBytes = 0; // in case the read fails
                aheadBytes = readUpTo(file, aheadOffset, ahead);
                if (aheadBytes < value.length) return false;
            }
            System.arraycopy(ahead, pointer.offset() - aheadOffset, value, 0, value.length);
            return true;
        }

        /** Fills the array, unless the file ends first. Returns the number of bytes read. */
        private static int readUpTo(Disk.DiskFile file, long offset, byte[] into) throws IOException {
            int done = 0;
            while (done < into.length) {
                int read =
                        file.read(ByteBuffer.wrap(into, done, Math.min(IO_BYTES, into.length - done)), offset + done);
                if (read < 0) break;
                done += read;
            }
            return done;
        }

        /** See {@link Disk.DiskFile#readAround}. */
        void readAround(BlobPointer pointer) {
            var file = open.get(pointer.file());
            try {
                if (file != null) file.readAround(pointer.offset());
            } catch (IOException e) {
                log.debug("failed to read around byte {} of {}", pointer.offset(), path(pointer.file()), e);
            }
        }

        /** Returns another reader that keeps the same files. */
        Reader copy() {
            synchronized (BlobFiles.this) {
                readerEpochs.add(startEpoch);
            }
            return new Reader(startEpoch);
        }

        @Override
        public void close() {
            synchronized (BlobFiles.this) {
                if (!released) readerEpochs.remove(startEpoch);
                released = true;
            }
            deleteUnused();
        }
    }

    /** Appends values to new files. Not thread-safe, and unusable after a failure. */
    final class Writer {
        private final int fileBytes;
        private ByteBuffer buffer = ByteBuffer.allocate(0);
        private Disk.@Nullable DiskFile file;
        private long number;
        private int written;
        private int synced;

        Writer(int fileBytes) {
            this.fileBytes = fileBytes;
        }

        /** Returns the encoded pointer, which is valid after the next {@link #flush}. */
        byte[] append(byte[] value) {
            if (written + buffer.position() >= fileBytes) seal();
            if (file == null) create();
            var pointer = new BlobPointer(number, written + buffer.position(), value.length, Checksum.of(value));
            for (int done = 0; done < value.length; ) {
                if (!buffer.hasRemaining()) flush(false);
                int length = Math.min(buffer.remaining(), value.length - done);
                buffer.put(value, done, length);
                done += length;
            }
            return pointer.encode();
        }

        private void create() {
            if (buffer.capacity() == 0) buffer = ByteBuffer.allocateDirect(Math.min(IO_BYTES, fileBytes));
            try {
                synchronized (BlobFiles.this) {
                    if (closed) throw new BackendClosedException();
                    disk.createDirectories(directory);
                    number = ++lastNumber;
                    file = disk.open(path(number));
                    open.put(number, file);
                }
                disk.syncDirectory(directory);
            } catch (IOException e) {
                throw failure(e);
            }
        }

        /** Makes the appended values readable, and with {@code sync} durable. */
        void flush(boolean sync) {
            var current = file;
            if (current == null) return;
            try {
                int length = buffer.position();
                if (length > 0) current.write(new ByteBuffer[] {buffer.flip()}, written);
                buffer.clear();
                written += length;
                grow(number, length);
                if (written - synced <= (sync ? 0 : MAX_UNSYNCED_BYTES)) return;
                current.sync();
                synced = written;
            } catch (IOException e) {
                throw failure(e);
            }
        }

        /** Leaves the current file if it is one of these. */
        void leave(Set<Long> numbers) {
            if (file != null && numbers.contains(number)) seal();
        }

        /** Syncs the current file, and leaves it. */
        void seal() {
            flush(true);
            file = null;
            written = 0;
            synced = 0;
        }
    }
}
