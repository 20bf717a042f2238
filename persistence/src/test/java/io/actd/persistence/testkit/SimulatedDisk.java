package io.actd.persistence.testkit;

import io.actd.persistence.environment.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk that loses data like a real one. {@link #crash} keeps what was synced and a random part of the
 * rest: contents by 512-byte sector, and names by directory. The same calls and random numbers give the same outcome.
 *
 * <p>The names of one directory become durable in order, as on a journaling file system, but only
 * {@link #syncDirectory} guarantees it. Syncing a file does not sync its name. Thread-safe.
 *
 * <p>With simulated {@link Time}, a sync makes nothing durable until it completes. If the process exits or the power
 * fails before that, everything that the process did after the sync is discarded.
 */
public final class SimulatedDisk implements Disk {
    /** The operations that a {@link Fault} can fail. */
    public enum Operation {
        CREATE_DIRECTORY,
        LIST,
        OPEN_END,
        RENAME,
        DELETE,
        SYNC_DIRECTORY,
        READ,
        WRITE,
        SYNC,
        TRUNCATE,
        PREALLOCATE,
        LOCK
    }

    /** Decides before each operation whether it fails. A failed sync loses what it should have made durable. */
    @FunctionalInterface
    public interface Fault {
        void before(Operation operation, Path path) throws IOException;
    }

    /** One bit of a file, the lowest being 0. */
    public record Bit(Path file, long position, int bit) {}

    /**
     * The simulated time of the processes that use the disk. A step of a process runs ahead of it by the time that the
     * step spends waiting.
     */
    public interface Time {
        /** Time that stands still. */
        Time NONE = new Time() {
            @Override
            public long nanos() {
                return 0;
            }

            @Override
            public long stepNanos() {
                return 0;
            }

            @Override
            public void waitForSync() {}
        };

        /** The current time as the running step sees it. */
        long nanos();

        /** The start of the running step. No further event can happen before it. */
        long stepNanos();

        /** Advances the running step by the duration of a sync. */
        void waitForSync();
    }

    /** The message of a write for which there is no space. */
    public static final String FULL = "No space left on device";

    private static final int TRIES = 8;

    private final AtomicInteger readsAround = new AtomicInteger();
    private final Time time;
    private final SimulatedDirectory root;
    private Fault fault = (operation, path) -> {};
    private long capacityBytes = Long.MAX_VALUE;
    private long noSpaceErrors;
    private long lastNoSpaceNanos;
    private int crashes;

    /** A disk that takes no time. */
    public SimulatedDisk() {
        this(Time.NONE);
    }

    /** Creates a disk on which changes become durable only when their sync completes in simulated time. */
    public SimulatedDisk(Time time) {
        this(time, new SimulatedDirectory(time));
    }

    private SimulatedDisk(Time time, SimulatedDirectory root) {
        this.time = time;
        this.root = root;
    }

    /** Returns an independent disk on which all of this one's content is durable. No files may be open. */
    public synchronized SimulatedDisk copy() {
        return new SimulatedDisk(time, root.copy());
    }

    /** Sets the fault that is consulted before each operation. */
    public synchronized void onEveryOperation(Fault newFault) {
        fault = newFault;
    }

    /** Writes that would make the files larger than this in sum fail with "No space left on device". */
    public synchronized void limitTo(long bytes) {
        capacityBytes = bytes;
    }

    /** Returns how many writes have failed for lack of space. */
    public synchronized long noSpaceErrors() {
        return noSpaceErrors;
    }

    /** Returns when a write last failed for lack of space. */
    public synchronized long lastNoSpaceNanos() {
        return lastNoSpaceNanos;
    }

    /** Returns the total size of all files, as processes see it. */
    public synchronized long usedBytes() {
        return root.bytes();
    }

    /**
     * Simulates a power loss: open files become invalid, locks are released, and unsynced content and names survive at
     * random.
     *
     * @return the number of files and directories that lost something
     */
    public synchronized int crash(RandomGenerator random) {
        crashes++;
        return root.crash(random);
    }

    /**
     * Simulates a process exit without a power loss: open files become invalid, locks are released, and all writes are
     * kept.
     */
    public synchronized void closeAll() {
        crashes++;
        root.onProcessExit();
    }

    /** Durably flips one bit of a file. */
    public synchronized void flipBit(Path file, long position, int bit) throws IOException {
        fileAt(file).flipBit(position, bit);
    }

    /** Durably overwrites this many bytes of a file with zeros, or fewer at its end. */
    public synchronized void zero(Path file, long position, int bytes) throws IOException {
        fileAt(file).zero(position, bytes);
    }

    /** Durably truncates a file. */
    public synchronized void cutOff(Path file, long position) throws IOException {
        fileAt(file).cutOff(position);
    }

    /** Makes every read that includes this byte of a file fail. */
    public synchronized void makeUnreadable(Path file, long position) throws IOException {
        fileAt(file).makeUnreadable(position);
    }

    /** Durably deletes a file. */
    public synchronized void lose(Path file) throws IOException {
        parentOf(file).change(name(file), null, null);
        parentOf(file).syncAtOnce();
    }

    /** Picks a random bit of a non-empty file, preferring non-zero bytes. Returns null if all files are empty. */
    public synchronized @Nullable Bit randomBit(RandomGenerator random) {
        return randomBit(random, path -> true);
    }

    /** Like {@link #randomBit(RandomGenerator)}, in the files that the filter accepts. */
    public synchronized @Nullable Bit randomBit(RandomGenerator random, Predicate<Path> filter) {
        Map<Path, SimulatedFile> files = new TreeMap<>();
        root.collectFiles(Path.of("/"), files);
        files.keySet().removeIf(filter.negate());
        files.values().removeIf(file -> file.size() == 0);
        if (files.isEmpty()) return null;
        var file = List.copyOf(files.entrySet()).get(random.nextInt(files.size()));
        var content = file.getValue();
        long position = 0;
        for (int tries = 0; tries < TRIES; tries++) {
            position = random.nextLong(content.size());
            if (content.byteAt(position) != 0) break;
        }
        return new Bit(file.getKey(), position, random.nextInt(Byte.SIZE));
    }

    /** Returns the byte that contains this bit, or empty if the file is missing or too short. */
    public synchronized OptionalInt byteOf(Bit bit) {
        return find(bit.file()) instanceof SimulatedFile file && bit.position() < file.size()
                ? OptionalInt.of(file.byteAt(bit.position()))
                : OptionalInt.empty();
    }

    @Override
    public synchronized boolean exists(Path path) {
        return find(path) != null;
    }

    @Override
    public synchronized boolean isDirectory(Path path) {
        return find(path) instanceof SimulatedDirectory;
    }

    @Override
    public synchronized List<String> list(Path directory) throws IOException {
        fault.before(Operation.LIST, directory);
        return find(directory) instanceof SimulatedDirectory d
                ? List.copyOf(d.names().keySet())
                : List.of();
    }

    @Override
    public synchronized void createDirectories(Path directory) throws IOException {
        fault.before(Operation.CREATE_DIRECTORY, directory);
        var at = root;
        for (var name : directory.toAbsolutePath().normalize()) {
            var next = at.names().get(name.toString());
            if (next instanceof SimulatedFile) throw new IOException(directory + ": not a directory");
            if (next == null) {
                next = new SimulatedDirectory(time);
                at.change(null, name.toString(), next);
                at.syncAtOnce();
            }
            at = (SimulatedDirectory) next;
        }
    }

    @Override
    public synchronized DiskFile open(Path file) throws IOException {
        fault.before(Operation.OPEN_END, file);
        var parent = parentOf(file);
        var node = parent.names().get(name(file));
        if (node instanceof SimulatedDirectory) throw new IOException(file + ": is a directory");
        if (node == null) {
            node = new SimulatedFile(time);
            parent.change(null, name(file), node);
        }
        return new Handle(file, (SimulatedFile) node, true);
    }

    @Override
    public synchronized DiskFile openReadOnly(Path file) throws IOException {
        fault.before(Operation.OPEN_END, file);
        return new Handle(file, fileAt(file), false);
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        fault.before(Operation.RENAME, from);
        var source = parentOf(from);
        var target = parentOf(to);
        var node = source.names().get(name(from));
        if (node == null) throw new NoSuchFileException(from.toString());
        if (target.names().get(name(to)) instanceof SimulatedDirectory) {
            throw new IOException(to + ": directory exists");
        }
        if (source == target) {
            source.change(name(from), name(to), node);
        } else {
            target.change(null, name(to), node);
            source.change(name(from), null, null);
        }
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        fault.before(Operation.DELETE, path);
        if (find(path) != null) parentOf(path).change(name(path), null, null);
    }

    @Override
    public synchronized void syncDirectory(Path directory) throws IOException {
        fault.before(Operation.SYNC_DIRECTORY, directory);
        if (!(find(directory) instanceof SimulatedDirectory d)) throw new NoSuchFileException(directory.toString());
        d.sync();
    }

    /** The space that {@link #limitTo} leaves. */
    @Override
    public synchronized long usableBytes(Path directory) throws IOException {
        if (!(find(directory) instanceof SimulatedDirectory)) throw new NoSuchFileException(directory.toString());
        return capacityBytes == Long.MAX_VALUE ? Long.MAX_VALUE : Math.max(0, capacityBytes - root.bytes());
    }

    private @Nullable SimulatedNode find(Path path) {
        SimulatedNode at = root;
        for (var name : path.toAbsolutePath().normalize()) {
            if (!(at instanceof SimulatedDirectory d)) return null;
            var next = d.names().get(name.toString());
            if (next == null) return null;
            at = next;
        }
        return at;
    }

    private SimulatedFile fileAt(Path path) throws IOException {
        if (find(path) instanceof SimulatedFile file) return file;
        throw new NoSuchFileException(path.toString());
    }

    private SimulatedDirectory parentOf(Path path) throws IOException {
        var parent = path.toAbsolutePath().normalize().getParent();
        if (parent != null && find(parent) instanceof SimulatedDirectory d) return d;
        throw new NoSuchFileException(path.toString());
    }

    private static String name(Path path) {
        return path.toFile().getName();
    }

    private void checkSpace(long growth) throws IOException {
        if (capacityBytes == Long.MAX_VALUE || growth <= 0 || root.bytes() + growth <= capacityBytes) return;
        noSpaceErrors++;
        lastNoSpaceNanos = time.nanos();
        throw new IOException(FULL);
    }

    /** Returns the number of calls of {@link DiskFile#readAround}. */
    public int readsAround() {
        return readsAround.get();
    }

    private final class Handle implements DiskFile {
        private final Path path;
        private final SimulatedFile node;
        private final boolean writable;
        private final int crashesAtOpen = crashes;
        private boolean closed;

        Handle(Path path, SimulatedFile node, boolean writable) {
            this.path = path;
            this.node = node;
            this.writable = writable;
        }

        @Override
        public void readAround(long position) {
            readsAround.incrementAndGet();
        }

        @Override
        public long size() throws IOException {
            synchronized (SimulatedDisk.this) {
                checkUsable();
                return node.size();
            }
        }

        @Override
        public int read(ByteBuffer into, long position) throws IOException {
            synchronized (SimulatedDisk.this) {
                begin(Operation.READ);
                return node.read(into, position);
            }
        }

        @Override
        public void write(ByteBuffer buffer, long position) throws IOException {
            synchronized (SimulatedDisk.this) {
                begin(Operation.WRITE);
                checkSpace(position + buffer.remaining() - node.size());
                var bytes = new byte[buffer.remaining()];
                buffer.get(bytes);
                node.write(position, bytes);
            }
        }

        @Override
        public void sync() throws IOException {
            synchronized (SimulatedDisk.this) {
                checkUsable();
                try {
                    fault.before(Operation.SYNC, path);
                } catch (IOException e) {
                    node.forgetUnsynced();
                    throw e;
                }
                node.sync();
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            synchronized (SimulatedDisk.this) {
                begin(Operation.TRUNCATE);
                if (size < node.size()) node.resize(size);
            }
        }

        @Override
        public void preallocate(long size) throws IOException {
            synchronized (SimulatedDisk.this) {
                begin(Operation.PREALLOCATE);
                checkSpace(size - node.size());
                if (size > node.size()) node.resize(size);
            }
        }

        @Override
        public boolean tryLock() throws IOException {
            synchronized (SimulatedDisk.this) {
                begin(Operation.LOCK);
                return node.lock(this);
            }
        }

        @Override
        public void close() {
            synchronized (SimulatedDisk.this) {
                closed = true;
                node.unlock(this);
            }
        }

        private void begin(Operation operation) throws IOException {
            checkUsable();
            if (!writable && operation != Operation.READ) throw new IOException(path + ": opened for reading");
            fault.before(operation, path);
        }

        private void checkUsable() throws IOException {
            if (closed) throw new IOException(path + ": file is closed");
            if (crashesAtOpen != crashes) {
                throw new IOException(path + ": the process or the power ended while it was open");
            }
        }
    }
}
