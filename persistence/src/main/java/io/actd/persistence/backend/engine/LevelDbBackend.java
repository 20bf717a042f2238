package io.actd.persistence.backend.engine;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.environment.UncheckedIo;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.iq80.leveldb.CompressionType;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBException;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.ReadOptions;
import org.iq80.leveldb.WriteOptions;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Backend} on one LevelDB database, in which each bucket has a one-byte key prefix. It also runs on RocksDB,
 * through an adapter to LevelDB's API.
 *
 * <p>Compression is off: CPU is scarcer than disk space here, and the quota (spec MT-5) should count what clients sent.
 * Durability relies on syncing every write. LevelDB does not sync a log file when it switches to the next one, so a
 * synced write covers only earlier writes in the same file. Earlier unsynced writes are therefore flushed to tables
 * first, which LevelDB does sync.
 *
 * <p>LevelDB writes its log and tables through memory maps without reserving disk space, so a full disk kills the
 * process with a signal. Before each open and each write, this class checks that there is space for it and for the
 * compaction that it may trigger.
 *
 * <p>Reads and compactions verify the checksum of each block. A compaction that meets damage makes all later writes
 * fail.
 */
public final class LevelDbBackend implements Backend {
    private static final int WRITE_BUFFER_BYTES = 4 << 20;
    private static final long BLOCK_CACHE_BYTES = 32 << 20;
    /** LevelDB verifies the checksum of a whole block for each random read, without the CPU's instruction for it. */
    private static final int LEVELDB_BLOCK_BYTES = 1 << 10;
    /** A seek decodes up to this many records after its binary search in a block. */
    private static final int LEVELDB_RESTART_RECORDS = 4;

    /**
     * Unsynced records are flushed to a table at this size. Syncing a larger table would stall the disk for other
     * processes.
     */
    private static final int UNSYNCED_TABLE_BYTES = 2 << 20;

    /**
     * The free space required in addition to the bytes to write. It covers a rewrite of level 0 at the start of a
     * compaction (four tables of one write buffer each), the overlapping part of level 1 (10 MB), and the write buffer
     * that is flushed meanwhile. The buffers count twice, because a store has two databases that compact alternately.
     */
    public static final long SPACE_FOR_COMPACTION_BYTES = 2 * 5L * WRITE_BUFFER_BYTES + (16L << 20);

    /** A database up to this size is compacted as a whole. */
    private static final long SMALL_BYTES = 4L * WRITE_BUFFER_BYTES;

    private static final byte[] BEFORE_ALL_KEYS = {0};
    private static final byte[] AFTER_ALL_KEYS = {(byte) 0xff};
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final long SIZE_CACHE_TTL_NANOS = Duration.ofSeconds(1).toNanos();

    /** The engines' files that hold no records. They take hundreds of kilobytes even in an empty database. */
    private static final Pattern BOOKKEEPING = Pattern.compile("(MANIFEST|OPTIONS)-.*|LOG(\\.old.*)?|LIVE-LOGS");

    /**
     * How much of its tables a database reads when it is opened. Reading more would make the start depend on the size
     * of the store.
     */
    private static final long PROBE_BYTES = 128 << 20;

    /** The pause between two verifications of the indexes, as a multiple of the duration of one. */
    private static final int VERIFY_PAUSE_FACTOR = 200;

    private record CachedSize(long bytes, long measuredNanos) {}

    private final StorageEngine engine;
    private final DB db;
    private final File directory;
    private final Clock clock;
    private final Disk disk;
    private final Duration closeTimeout;
    private final NativeResourceGuard guard = new NativeResourceGuard();
    private final AtomicReference<@Nullable CachedSize> cachedSize = new AtomicReference<>();

    /** Guarded by this. */
    private List<Long> syncedLogs = List.of();

    /** Whether records may have been deleted since all tables were last merged. */
    private volatile boolean hasDeletions = true;

    private volatile long verifyDueNanos;
    /** Shared with a sibling. */
    private StoreDamage damage = new StoreDamage();

    private long tableBytes = UNSYNCED_TABLE_BYTES;
    /** Unsynced bytes that are only in LevelDB's log. Used only by the thread that writes without sync. */
    private long unsyncedBytes;

    private LevelDbBackend(StorageEngine engine, DB db, File directory, Clock clock, Disk disk, Duration closeTimeout) {
        this.engine = engine;
        this.db = db;
        this.directory = directory;
        this.clock = clock;
        this.disk = disk;
        this.closeTimeout = closeTimeout;
        this.verifyDueNanos = clock.nanoTime();
    }

    /**
     * Opens or creates a database. The parent directory must exist, and only one process may have the database open.
     *
     * <p>LevelDB starts a new manifest and points {@code CURRENT} at it by a rename, but does not sync the directory.
     * After a power loss an older manifest would be used, and a new store could not be opened at all. This method syncs
     * the directory.
     *
     * @param disk used only to query free space and to sync the directory
     * @param requested if empty, the engine that created the store, or the platform's default for a new store
     * @throws CorruptStoreException if a file is missing or damaged
     * @throws UncheckedIOException if the disk is full, or the database is in use or belongs to another engine
     */
    public static LevelDbBackend open(Path directory, Clock clock, Disk disk, Optional<StorageEngine> requested) {
        var creator = StorageEngine.of(directory);
        var engine = requested.or(() -> creator).orElseGet(StorageEngine::platformDefault);
        if (creator.isPresent() && creator.get() != engine) {
            throw new UncheckedIOException(
                    new IOException("the store in " + directory + " was created by " + creator.get()
                            + ": start with --backend=" + creator.get().name().toLowerCase(Locale.ROOT)));
        }
        return open(directory, clock, disk, CLOSE_TIMEOUT, engine, engine::open);
    }

    static LevelDbBackend open(
            Path directory, Clock clock, Disk disk, Duration closeTimeout, StorageEngine engine, Opener opener) {
        var options = new Options()
                .createIfMissing(true)
                .paranoidChecks(true)
                .writeBufferSize(WRITE_BUFFER_BYTES)
                .cacheSize(BLOCK_CACHE_BYTES)
                .compressionType(CompressionType.NONE);
        if (engine == StorageEngine.LEVELDB) {
            options.blockSize(LEVELDB_BLOCK_BYTES).blockRestartInterval(LEVELDB_RESTART_RECORDS);
        }
        try {
            requireSpace(disk, directory, SPACE_FOR_COMPACTION_BYTES);
            var tables = EngineRecovery.prepare(directory, engine);
            var db = opener.open(directory.toFile(), options);
            finishOpening(db, engine, disk, directory, tables);
            return new LevelDbBackend(engine, db, directory.toFile(), clock, disk, closeTimeout);
        } catch (IOException | DBException e) {
            throw EngineErrors.translate(e, engine, directory, /* opening= */ true);
        }
    }

    /** Opens or creates another database with the same storage engine. */
    public LevelDbBackend openSibling(Path other) {
        try {
            disk.createDirectories(other);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + other + ": " + e.getMessage(), e);
        }
        var sibling = open(other, clock, disk, Optional.of(engine));
        sibling.damage = damage;
        return sibling;
    }

    private static void finishOpening(
            DB db, StorageEngine engine, Disk disk, Path directory, List<Manifest.Table> tables) throws IOException {
        try {
            if (engine == StorageEngine.LEVELDB) {
                LevelDbIndexVerifier.check(db, directory, PROBE_BYTES);
                SplitVersions.repair(db, tables);
            }
            LevelDbLogs.record(directory, LevelDbLogs.list(directory));
            disk.syncDirectory(directory);
        } catch (Throwable e) {
            db.close();
            throw e;
        }
    }

    /** Returns the free space that a database of this size needs for a small write, and for a compaction after it. */
    public static long spaceToWriteBytes(long sizeBytes) {
        return Math.min(SPACE_FOR_COMPACTION_BYTES, WRITE_BUFFER_BYTES + 2 * sizeBytes);
    }

    /** Fails with the operating system's "No space left" message before LevelDB can run out of space. */
    private static void requireSpace(Disk disk, Path directory, long bytes) throws IOException {
        long usable = disk.usableBytes(directory.resolveSibling("."));
        if (usable < bytes) {
            throw new IOException(EngineErrors.NO_SPACE + ": the store needs " + bytes + " bytes in " + directory
                    + ", there are " + usable);
        }
    }

    /**
     * Lets LevelDB decide when to flush its memtable until a write is synced, and returns this backend. That suits a
     * store that does not share the disk.
     */
    public LevelDbBackend forBulkLoad() {
        tableBytes = Long.MAX_VALUE;
        return this;
    }

    @FunctionalInterface
    interface Opener {
        DB open(File directory, Options options) throws IOException;
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        guard.enter();
        try {
            return db.get(withPrefix(bucket, key), new ReadOptions().verifyChecksums(true));
        } catch (DBException e) {
            throw wrapFailure(e);
        } finally {
            guard.exit();
        }
    }

    @Override
    public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        try (var view = openIterator(/* fillCache= */ true)) {
            return view.scan(bucket, from, to);
        }
    }

    @Override
    public View view() {
        guarded(this::verifyIndexesIfDue);
        return openIterator(/* fillCache= */ false);
    }

    @Override
    public StoreDamage damage() {
        return damage;
    }

    /**
     * Runs before whatever could make the loss of a table permanent: a compaction, a write that may start one, and a
     * snapshot.
     */
    private void verifyIndexesIfDue() throws IOException {
        long startNanos = clock.nanoTime();
        if (engine != StorageEngine.LEVELDB || startNanos - verifyDueNanos < 0) return;
        try {
            LevelDbIndexVerifier.check(db, directory.toPath(), 0);
        } catch (CorruptStoreException e) {
            throw damage.reportTableDamage(String.valueOf(e.getMessage()));
        }
        verifyDueNanos = startNanos + VERIFY_PAUSE_FACTOR * (clock.nanoTime() - startNanos);
    }

    @Override
    public void write(WriteBatch batch, boolean sync) {
        guarded(() -> {
            verifyIndexesIfDue();
            try (var nativeBatch = db.createWriteBatch()) {
                long bytes = 0;
                boolean removes = false;
                for (var record : batch.mutations()) {
                    var key = withPrefix(record.bucket(), record.key());
                    var value = record.value();
                    bytes += key.length + (value == null ? 0 : value.length);
                    if (value == null) {
                        nativeBatch.delete(key);
                        removes = true;
                    } else {
                        nativeBatch.put(key, value);
                    }
                }
                // The bytes are written twice: to the log and to a table.
                if (disk.usableBytes(directory.toPath()) < SPACE_FOR_COMPACTION_BYTES + 2 * bytes) {
                    requireSpace(disk, directory.toPath(), spaceToWriteBytes(sizeBytes()) + 2 * bytes);
                }
                if (sync && unsyncedBytes > 0) flushMemtable();
                if (sync && bytes >= WRITE_BUFFER_BYTES && engine == StorageEngine.LEVELDB) writeAsTable(nativeBatch);
                else db.write(nativeBatch, new WriteOptions().sync(sync));
                addToCachedSize(bytes);
                if (removes) hasDeletions = true;
                if (sync) syncLogNames();
                else unsyncedBytes += bytes;
                if (unsyncedBytes >= tableBytes) flushMemtable();
            }
        });
    }

    /**
     * Durably writes a batch that fills a table by itself. LevelDB deletes its log before the kernel has written it
     * back, so the disk receives the records once instead of twice. The deleted log is the only evidence that the table
     * was written.
     */
    private synchronized void writeAsTable(org.iq80.leveldb.WriteBatch nativeBatch) throws IOException {
        db.write(nativeBatch, new WriteOptions().sync(false));
        var unsynced = logs();
        flushMemtable();
        if (Collections.disjoint(unsynced, logs())) return;
        db.delete(BEFORE_ALL_KEYS, new WriteOptions().sync(true)); // fails with the reason, which may be damage
        throw new IOException("cannot create a table in " + directory);
    }

    /**
     * LevelDB does not sync the directory when it creates a log file. If the name were lost, so would be the records in
     * the file. They would also be lost if {@link LevelDbLogs} did not know the file.
     */
    private synchronized void syncLogNames() throws IOException {
        var logs = logs();
        if (syncedLogs.containsAll(logs)) return;
        LevelDbLogs.record(directory.toPath(), logs);
        disk.syncDirectory(directory.toPath());
        syncedLogs = logs;
    }

    private List<Long> logs() throws IOException {
        var logs = LevelDbLogs.list(directory.toPath());
        if (logs.isEmpty()) throw new IOException("no log in " + directory);
        return logs;
    }

    /**
     * Compacting an empty range only flushes the memtable to a table. LevelDB does not report a failure here, but
     * rejects every later write.
     */
    private void flushMemtable() throws IOException {
        db.compactRange(AFTER_ALL_KEYS, AFTER_ALL_KEYS);
        disk.syncDirectory(directory.toPath());
        unsyncedBytes = 0;
    }

    private void addToCachedSize(long bytes) {
        cachedSize.updateAndGet(
                known -> known == null ? null : new CachedSize(known.bytes + bytes, known.measuredNanos));
    }

    @Override
    public long sizeBytes() {
        var known = cachedSize.get();
        long now = clock.nanoTime();
        if (known != null && now - known.measuredNanos < SIZE_CACHE_TTL_NANOS) return known.bytes;
        var files = directory.listFiles();
        long bytes = files == null
                ? 0
                : Arrays.stream(files).mapToLong(this::recordBytes).sum();
        cachedSize.set(new CachedSize(bytes, now));
        return bytes;
    }

    private long recordBytes(File file) {
        if (BOOKKEEPING.matcher(file.getName()).matches() || file.isDirectory()) return 0;
        if (engine != StorageEngine.LEVELDB || !file.getName().endsWith(LevelDbLogReader.SUFFIX)) {
            return file.length();
        }
        try {
            return LevelDbLogReader.writtenBytes(new SystemDisk(), file.toPath());
        } catch (IOException e) {
            return file.length(); // 0 if the log has just been deleted
        }
    }

    /**
     * Compacts the range, unless disk space is low, because records are rewritten before the old tables are deleted.
     */
    @Override
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {
        guarded(() -> {
            if (disk.usableBytes(directory.toPath()) > 2 * SPACE_FOR_COMPACTION_BYTES) {
                verifyIndexesIfDue();
                db.compactRange(withPrefix(bucket, from), withPrefix(bucket, to));
                cachedSize.set(null);
                if (engine == StorageEngine.LEVELDB && hasDeletions && sizeBytes() <= SMALL_BYTES) mergeAllTables();
                syncLogNames();
            }
        });
    }

    /**
     * LevelDB rewrites a bottom-level table only if a newer table overlaps it. A record and its deletion from the same
     * memtable can therefore stay forever, which matters under a small quota. Deleting two keys outside all buckets
     * creates a table that overlaps every other one.
     */
    private void mergeAllTables() throws IOException {
        hasDeletions = false;
        try (var ends = db.createWriteBatch()) {
            synchronized (this) { // no batch may follow an unsynced one: see LevelDbLogReader
                db.write(ends.delete(BEFORE_ALL_KEYS).delete(AFTER_ALL_KEYS), new WriteOptions().sync(true));
            }
        }
        db.compactRange(BEFORE_ALL_KEYS, AFTER_ALL_KEYS);
        cachedSize.set(null);
    }

    /**
     * Waits for open cursors and views, then closes the database.
     *
     * @throws IllegalStateException if some are still open after the timeout. The database then stays open, which loses
     *     no synced write
     */
    @Override
    public void close() {
        if (!guard.close(closeTimeout)) return;
        UncheckedIo.run(db::close);
    }

    /** Opens an iterator, which keeps the database open until it is {@linkplain #release released}. */
    private View openIterator(boolean fillCache) {
        guard.enter();
        boolean opened = false;
        try {
            var iterator = db.iterator(new ReadOptions().verifyChecksums(true).fillCache(fillCache));
            opened = true;
            return new SharedIterator(iterator, this::wrapFailure, () -> release(iterator));
        } catch (RuntimeException e) {
            throw wrapFailure(e);
        } finally {
            if (!opened) guard.exit();
        }
    }

    private void release(Closeable resource) {
        try {
            UncheckedIo.run(resource::close);
        } finally {
            guard.exit();
        }
    }

    private void guarded(UncheckedIo.Action call) {
        guard.enter();
        try {
            call.run();
        } catch (IOException | DBException e) {
            throw wrapFailure(e);
        } finally {
            guard.exit();
        }
    }

    private UncheckedIOException wrapFailure(Exception e) {
        var failure = EngineErrors.translate(e, engine, directory.toPath(), /* opening= */ false);
        return failure instanceof CorruptStoreException
                ? damage.reportTableDamage(String.valueOf(failure.getMessage()))
                : failure;
    }

    static byte[] withPrefix(Bucket bucket, byte[] key) {
        var result = new byte[key.length + 1];
        result[0] = bucket.number();
        System.arraycopy(key, 0, result, 1, key.length);
        return result;
    }
}
