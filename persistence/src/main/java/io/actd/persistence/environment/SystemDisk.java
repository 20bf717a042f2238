package io.actd.persistence.environment;

import com.google.common.base.Suppliers;
import com.google.common.base.Throwables;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The host's file system. Thread-safe, but each open file must be written by one thread at a time. */
public final class SystemDisk implements Disk {
    private static final int MAX_THREADS = 15;

    /** The JDK has no asynchronous I/O for files. The threads end when they are idle. */
    private static final ExecutorService THREADS = new ThreadPoolExecutor(
            0,
            MAX_THREADS,
            1,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            Thread.ofPlatform().name("actd-disk-io-", 1).daemon().factory(),
            new ThreadPoolExecutor.CallerRunsPolicy());

    @Override
    public void readInParallel(Runnable reads) {
        var running = new CompletableFuture<?>[MAX_THREADS + 1];
        Arrays.setAll(running, i -> CompletableFuture.runAsync(reads, THREADS));
        try {
            CompletableFuture.allOf(running).join();
        } catch (CompletionException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNull(e.getCause()));
            throw e;
        }
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) return List.of();
        try (var names = Files.list(directory)) {
            return names.map(name -> name.toFile().getName()).sorted().toList();
        }
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        var missing = new ArrayDeque<Path>();
        for (Path d = directory.toAbsolutePath().normalize(); d != null && !Files.isDirectory(d); d = d.getParent()) {
            missing.push(d);
        }
        for (var d : missing) {
            Files.createDirectories(d, Platform.ownerOnlyDirectory()); // another member may create it too
            var parent = d.getParent();
            if (parent != null) syncDirectory(parent);
        }
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        var options = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
        return new SystemFile(FileChannel.open(file, options, Platform.ownerOnlyFile()));
    }

    @Override
    public DiskFile openReadOnly(Path file) throws IOException {
        return new SystemFile(FileChannel.open(file, StandardOpenOption.READ));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void delete(Path path) throws IOException {
        if (Files.isDirectory(path)) MoreFiles.deleteRecursively(path, RecursiveDeleteOption.ALLOW_INSECURE);
        else Files.deleteIfExists(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        if (Platform.IS_WINDOWS) return; // the JDK cannot open a directory there
        try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public long totalBytes(Path path) {
        var parent = path.toAbsolutePath().getParent();
        if (parent != null && !Files.exists(path)) return totalBytes(parent);
        long bytes = path.toFile().getTotalSpace();
        return bytes > 0 ? bytes : Long.MAX_VALUE;
    }

    /** Avoids {@link java.nio.file.FileStore}, which reads the mount table on every call. */
    @Override
    public long usableBytes(Path directory) throws IOException {
        var file = directory.toFile();
        long bytes = file.getUsableSpace();
        if (bytes > 0 || file.getTotalSpace() > 0) return bytes;
        if (!Files.isDirectory(directory)) throw new NoSuchFileException(directory.toString());
        return Long.MAX_VALUE;
    }

    private record SystemFile(FileChannel channel) implements DiskFile {
        private static final int ZERO_BYTES_PER_SYNC = 512 << 10;
        /** A disk delivers this much in the time of a few small reads. */
        private static final int READ_AROUND_BYTES = 512 << 10;
        /** A sync of the WAL waits behind the large reads that the disk has accepted. */
        private static final Semaphore READS_AROUND = new Semaphore(2);

        private static final long MIN_FREE_MEMORY_BYTES = 256 << 20;

        /**
         * The JDK reports the free memory of the container if that has a limit, and does not count the page cache as
         * free. It reads several files for that.
         */
        private static final Supplier<Boolean> HAS_FREE_MEMORY = Suppliers.memoizeWithExpiration(
                () -> ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                        && system.getFreeMemorySize() > MIN_FREE_MEMORY_BYTES,
                Duration.ofMillis(100));

        /** Initialized on first use. Nobody looks at the bytes, so all threads share them. */
        private static final class Discarded {
            static final ByteBuffer BYTES = ByteBuffer.allocateDirect(READ_AROUND_BYTES);

            private Discarded() {}
        }

        @Override
        public void readAround(long position) throws IOException {
            if (!HAS_FREE_MEMORY.get()) return;
            READS_AROUND.acquireUninterruptibly();
            try {
                channel.read(Discarded.BYTES.duplicate(), position - position % READ_AROUND_BYTES);
            } finally {
                READS_AROUND.release();
            }
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public int read(ByteBuffer into, long position) throws IOException {
            return channel.read(into, position);
        }

        @Override
        public void write(ByteBuffer bytes, long position) throws IOException {
            long at = position;
            while (bytes.hasRemaining()) at += channel.write(bytes, at);
        }

        /** Like fdatasync: syncs the content and a changed size, but not the timestamps. */
        @Override
        public void sync() throws IOException {
            channel.force(false);
        }

        @Override
        public Future<?> startSync() {
            return THREADS.submit(() -> {
                sync();
                return null;
            });
        }

        @Override
        public void truncate(long size) throws IOException {
            channel.truncate(size);
        }

        /**
         * Writes zeros, because the JDK cannot reserve blocks without writing them. On ext4, a sync into written blocks
         * has no metadata to commit, and took 60 % of the time of a sync into a sparse or merely reserved file. Syncs
         * incrementally, so that syncs of other files do not wait for all of it.
         */
        @Override
        public void preallocate(long size) throws IOException {
            for (long at = channel.size(); at < size; at += ZERO_BYTES_PER_SYNC) {
                writeZeros(at, Math.min(at + ZERO_BYTES_PER_SYNC, size));
                if (at + ZERO_BYTES_PER_SYNC < size) channel.force(false);
            }
        }

        @Override
        public boolean tryLock() throws IOException {
            try {
                return channel.tryLock() != null;
            } catch (OverlappingFileLockException heldByThisProcess) {
                return false;
            }
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
