package io.actd.persistence.backend.blob;

import com.google.common.collect.SortedMultiset;
import com.google.common.collect.TreeMultiset;
import com.google.common.io.Closer;
import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.backend.Compressor;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.RecordCodec;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The blob files of a store. Each is a concatenation of {@link StoredValue values}, and is never written again once its
 * writer has left it. A file with compressed values ends with a {@link BlobFooter}. All sizes of files count the values
 * with their uncompressed length. Thread-safe.
 */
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
    private volatile boolean compresses;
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
                grow(lastNumber, BlobFooter.readValueBytes(file, lastNumber));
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

    /** Makes all writers compress the values that shrink. */
    void enableCompression() {
        compresses = true;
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

    /**
     * See {@link Backend#tryRead}. It needs no {@link Reader}, because it simply fails if the file is deleted
     * meanwhile.
     */
    boolean tryRead(BlobPointer pointer, ByteBuffer target) {
        var file = open.get(pointer.file());
        try {
            if (file == null || target.remaining() != pointer.length()) return false;
            var bytes = pointer.isCompressed() ? ByteBuffer.allocate(pointer.storedBytes()) : target;
            if (readUpTo(file, pointer.offset(), bytes) < pointer.storedBytes()) return false;
            var stored = new StoredValue(pointer, bytes);
            return pointer.isCompressed() ? stored.decompressTo(target) : stored.isIntact();
        } catch (IOException e) {
            return false;
        }
    }

    /** Fills the buffer, unless the file ends first, and leaves its position. Returns the number of bytes read. */
    private static int readUpTo(Disk.DiskFile file, long offset, ByteBuffer into) throws IOException {
        int done = 0;
        while (done < into.remaining()) {
            int read = file.read(
                    into.slice(into.position() + done, Math.min(IO_BYTES, into.remaining() - done)), offset + done);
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

    /** Keeps the files of all pointers that the caller reads from the database from now on, until it is closed. */
    synchronized Reader newReader() {
        readerEpochs.add(epoch);
        return new Reader(epoch);
    }

    /**
     * Deletes a file, to which the database durably has no pointer, once the readers that may have seen one are closed.
     */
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
        try (var closer = Closer.create()) {
            for (var file : open.values()) closer.register(file::close);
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
            var buffered = readAhead(pointer);
            if (buffered != null) return toArray(buffered);
            var stored = readUnverified(pointer);
            var value = stored.value();
            if (value != null) return toArray(value);
            throw new DamagedRecordException(
                    path(pointer.file()),
                    "the value at byte " + pointer.offset() + " has a wrong checksum",
                    stored::withBitFlippedBack);
        }

        /** Copies only a value that shares its array with others. */
        private static byte[] toArray(ByteBuffer value) {
            boolean fillsArray = value.arrayOffset() == 0 && value.remaining() == value.array().length;
            return fillsArray ? value.array() : RecordCodec.copyOf(value);
        }

        /** Returns a value as it is stored, or null if it is damaged. */
        @Nullable
        StoredValue readStored(BlobPointer pointer) {
            var buffered = readStoredAhead(pointer);
            try {
                var stored = buffered != null ? buffered : readUnverified(pointer);
                return stored.isIntact() ? stored : null;
            } catch (DamagedRecordException e) {
                return null;
            }
        }

        private StoredValue readUnverified(BlobPointer pointer) {
            var file = open.get(pointer.file());
            if (file == null) throw unreadable(pointer, "the file is missing");
            var bytes = ByteBuffer.allocate(pointer.storedBytes());
            try {
                if (readUpTo(file, pointer.offset(), bytes) < pointer.storedBytes()) {
                    throw unreadable(pointer, "the file is truncated");
                }
            } catch (IOException e) {
                if (closed) throw failure(e);
                throw unreadable(
                        pointer, "the value at byte " + pointer.offset() + " cannot be read: " + e.getMessage());
            }
            return new StoredValue(pointer, bytes);
        }

        /** Like {@link #read}, but returns null for a damaged value. */
        byte @Nullable [] readIfIntact(BlobPointer pointer) {
            try {
                return read(pointer);
            } catch (DamagedRecordException e) {
                return null;
            }
        }

        private DamagedRecordException unreadable(BlobPointer pointer, String detail) {
            return new DamagedRecordException(path(pointer.file()), detail, () -> null);
        }

        /**
         * A scan of small values reads many of them with one system call. Returns the intact value, which is valid
         * until the next read, or null if it has to be read by itself.
         */
        @Nullable
        ByteBuffer readAhead(BlobPointer pointer) {
            var stored = readStoredAhead(pointer);
            return stored == null ? null : stored.value();
        }

        private @Nullable StoredValue readStoredAhead(BlobPointer pointer) {
            int length = pointer.storedBytes();
            var before = previous;
            previous = pointer;
            boolean follows = before != null
                    && before.file() == pointer.file()
                    && pointer.offset() >= before.offset()
                    && pointer.offset() - before.offset() <= MAX_READ_AHEAD_STEP_BYTES;
            sequentialReads = follows ? sequentialReads + 1 : 0;
            if (!follows) aheadBytes = 0;
            if (sequentialReads < MIN_SEQUENTIAL_READS || length > MAX_READ_AHEAD_STEP_BYTES) return null;
            if (aheadBytes == 0 || pointer.offset() - aheadOffset + length > aheadBytes) {
                if (ahead.length == 0) ahead = new byte[READ_AHEAD_BYTES];
                aheadOffset = pointer.offset();
                var file = open.get(pointer.file());
                try {
                    aheadBytes = file == null ? 0 : readUpTo(file, aheadOffset, ByteBuffer.wrap(ahead));
                } catch (IOException e) {
                    previous = null; // the fault may be in another value
                    return null;
                }
                if (aheadBytes < length) return null;
            }
            return new StoredValue(pointer, ByteBuffer.wrap(ahead, pointer.offset() - aheadOffset, length));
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
        private final Compressor compressor = new Compressor();
        /** Has room for a footer after its limit. */
        private ByteBuffer buffer = ByteBuffer.allocate(0);

        private Disk.@Nullable DiskFile file;
        private long number;
        private int written;
        private int synced;
        private boolean needsFooter;
        // The uncompressed length of the values in the current file, and the part of it that the sizes include.
        private int valueBytes;
        private int countedBytes;

        /** The last sync that was started. It covers {@link #synced} bytes once it has succeeded. */
        private Future<?> syncing = CompletableFuture.completedFuture(null);

        Writer(int fileBytes) {
            this.fileBytes = fileBytes;
        }

        /** Returns the encoded pointer, which is valid after the next {@link #flush}. */
        byte[] append(ByteBuffer value) {
            int crc = Checksum.of(value);
            var block = compresses ? compressor.compress(value) : null;
            return block != null && isWorthStoring(block, value.remaining())
                    ? append(value.remaining(), crc, block, StoredValue.trailer(block, crc))
                    : append(value.remaining(), crc, value);
        }

        /** Like {@link #append(ByteBuffer)}, for an intact value from another store. */
        byte[] append(CompressedValue value) {
            var block = value.block();
            return compresses && isWorthStoring(block, value.length())
                    ? append(value.length(), value.crc(), block, StoredValue.trailer(block, value.crc()))
                    : append(value.decompress());
        }

        private static boolean isWorthStoring(ByteBuffer block, int valueBytes) {
            return block.remaining() + StoredValue.TRAILER_BYTES < valueBytes;
        }

        /** Like {@link #append(ByteBuffer)}, for an intact value from another file. A compressed one stays as it is. */
        byte[] append(StoredValue stored) {
            var pointer = stored.pointer();
            return pointer.isCompressed()
                    ? append(pointer.length(), pointer.crc(), stored.bytes())
                    : append(stored.bytes());
        }

        private byte[] append(int length, int crc, ByteBuffer... parts) {
            if (valueBytes >= fileBytes) seal();
            if (file == null) create();
            int offset = written + buffer.position();
            for (var part : parts) put(part);
            var pointer = new BlobPointer(number, offset, written + buffer.position() - offset, length, crc);
            valueBytes += length;
            needsFooter |= pointer.isCompressed();
            return pointer.encode();
        }

        private void put(ByteBuffer bytes) {
            for (int done = 0; done < bytes.remaining(); ) {
                if (!buffer.hasRemaining()) flush(false);
                int length = Math.min(buffer.remaining(), bytes.remaining() - done);
                buffer.put(bytes.slice(bytes.position() + done, length));
                done += length;
            }
        }

        private void create() {
            if (buffer.capacity() == 0) {
                int bytes = Math.min(IO_BYTES, fileBytes);
                buffer = ByteBuffer.allocateDirect(bytes + BlobFooter.BYTES).limit(bytes);
            }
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
                if (buffer.position() > 0) writeBuffer(current);
                if (!sync && written - synced <= MAX_UNSYNCED_BYTES) return;
                Uninterruptibles.getUninterruptibly(syncing);
                if (!sync) syncing = current.startSync();
                else if (written > synced) current.sync();
                synced = written;
            } catch (IOException e) {
                throw failure(e);
            } catch (ExecutionException e) {
                throw failure(new IOException(e.getMessage(), e));
            }
        }

        private void writeBuffer(Disk.DiskFile current) throws IOException {
            int length = buffer.position();
            int limit = buffer.limit();
            if (needsFooter) {
                BlobFooter.put(buffer.limit(buffer.capacity()), number, (long) written + length, valueBytes);
            }
            current.write(buffer.flip(), written);
            buffer.clear().limit(limit);
            written += length;
            grow(number, valueBytes - countedBytes);
            countedBytes = valueBytes;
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
            needsFooter = false;
            valueBytes = 0;
            countedBytes = 0;
        }
    }
}
