package io.actd.persistence.backend.engine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.primitives.Bytes;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DiskFullException;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.testkit.TestSize;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(StorageEngine.class)
final class LevelDbBackendTest {
    private final StorageEngine engine;

    @TempDir
    Path directory;

    LevelDbBackendTest(StorageEngine engine) {
        assumeTrue(engine != StorageEngine.LEVELDB || Platform.isGlibcOnAmd64(), "LevelDB needs Linux on x86-64");
        this.engine = engine;
    }

    private LevelDbBackend open(Path db, Disk disk, Duration closeTimeout) {
        return LevelDbBackend.open(db, Clock.system(), disk, closeTimeout, engine, engine::open);
    }

    @Test
    @Tag("slow")
    void repeatedReopen_detectsTheEngineAndKeepsRecords() {
        int puts = TestSize.of(30, 500);
        var model = new TreeMap<String, String>();
        for (int round = 0; round < 6; round++) {
            // The engine is given the first time and detected afterwards.
            var requested = round == 0 ? Optional.of(engine) : Optional.<StorageEngine>empty();
            var backend = LevelDbBackend.open(directory.resolve("db"), Clock.system(), new SystemDisk(), requested);
            try (var records = backend.scan(Bucket.KEY, new byte[0], null)) {
                var current = new TreeMap<String, String>();
                while (records.next()) current.put(text(records.key()), text(records.value()));
                assertEquals(model, current);
            }
            for (int i = 0; i < puts; i++) {
                var key = "k" + (i * 7919 + round) % (2 * puts);
                put(backend, Bucket.KEY, key, "v" + round);
                model.put(key, "v" + round);
            }
            if (round % 3 == 1) reclaim(backend);
            backend.close();
        }
    }

    /** Covers data blocks, the index block and the footer. */
    @Test
    void corruptTable_failsOrReturnsEveryRecord() throws IOException {
        var value = "v".repeat(3000);
        var batch = new WriteBatch();
        for (int i = 0; i < 8; i++) batch.put(Bucket.KEY, bytes("k" + i), bytes(value));
        var db = directory.resolve("db");
        try (var backend = open()) {
            backend.write(batch, true);
        }
        open().close();
        var table = db.toFile()
                .listFiles((parent, name) -> name.endsWith(".sst"))[0]
                .toPath();
        var content = Files.readAllBytes(table);
        var data = IntStream.of(1000, 7000, 13_000, 19_000);
        // RocksDB opens slowly, and verifies its index blocks itself.
        int from = content.length - (engine == StorageEngine.LEVELDB ? 160 : 0);
        var indexAndFooter = IntStream.iterate(from, at -> at < content.length, at -> at + TestSize.of(3, 1));
        int failures = 0;
        for (int at : IntStream.concat(data, indexAndFooter).toArray()) {
            var corrupted = content.clone();
            corrupted[at] ^= 1;
            Files.write(table, corrupted);
            try (var backend = open();
                    var records = backend.scan(Bucket.KEY, new byte[0], null)) {
                for (int i = 0; i < 8; i++) {
                    assertTrue(records.next(), "byte " + at);
                    assertEquals("k" + i + value, text(records.key()) + text(records.value()), "byte " + at);
                    assertArrayEquals(bytes(value), backend.get(Bucket.KEY, bytes("k" + i)), "byte " + at);
                }
            } catch (CorruptStoreException e) {
                failures++;
            }
        }
        assertTrue(failures >= 4, failures + " failures");
    }

    /** The later log continues the copy's log without a gap, as it would after a crash (kubernetes#65580). */
    @Test
    void copyRestoredOverLaterLog_hasOnlyItsOwnRecords() throws IOException {
        try (var backend = open()) {
            put(backend, Bucket.KEY, "a", "1");
            fillMemtable(backend);
            copyFiles("db", "copy", "");
            put(backend, Bucket.KEY, "b", "2");
        }
        copyFiles("copy", "db", "");
        try (var backend = open()) {
            assertArrayEquals(bytes("1"), backend.get(Bucket.KEY, bytes("a")));
            assertNull(backend.get(Bucket.KEY, bytes("b")));
        }
    }

    /** Without {@code LIVE-LOGS}, both logs may hold synced writes. */
    @Test
    void twoConsecutiveLogsWithoutARange_areBothReplayed() throws IOException {
        try (var backend = open()) {
            put(backend, Bucket.KEY, "a", "1");
            fillMemtable(backend);
            copyFiles("db", "copy", "");
            put(backend, Bucket.KEY, "b", "2");
        }
        copyFiles("copy", "db", "");
        Files.delete(directory.resolve("db/LIVE-LOGS"));
        try (var backend = open()) {
            assertArrayEquals(bytes("2"), backend.get(Bucket.KEY, bytes("b")));
        }
    }

    /** The manifest was copied before a log became a table, and the other files afterwards. */
    @Test
    void copyThatLacksALog_isRejected() throws IOException {
        try (var backend = open()) {
            put(backend, Bucket.KEY, "a", "1");
            copyFiles("db", "copy", "MANIFEST");
            reclaim(backend);
            put(backend, Bucket.KEY, "b", "2");
        }
        copyFiles("copy", "db", "");
        assertThrows(CorruptStoreException.class, this::open);
    }

    @Test
    @Tag("slow")
    void tableDamagedBeforeACompaction_isNeverServed() throws IOException {
        try (var backend = open()) {
            put(backend, Bucket.KEY, "account", "balance=1000");
        }
        open().close();
        var table = onlyFile(".sst");
        var content = Files.readAllBytes(table);
        content[Bytes.indexOf(content, bytes("1000"))] ^= 8;
        Files.write(table, content);
        try (var backend = open()) {
            put(backend, Bucket.KEY, "a", "1");
            put(backend, Bucket.KEY, "b", "1");
            backend.reclaim(Bucket.KEY, new byte[] {0}, new byte[] {(byte) 0xff});
        } catch (CorruptStoreException e) {
            // Whether the compaction reports the damage depends on the engine.
        }
        assertThrows(CorruptStoreException.class, () -> {
            try (var backend = open()) {
                backend.get(Bucket.KEY, bytes("account"));
            }
        });
    }

    private Path onlyFile(String suffix) {
        return directory
                .resolve("db")
                .toFile()
                .listFiles((parent, name) -> name.endsWith(suffix))[0]
                .toPath();
    }

    /** Makes the next write begin a new log. */
    private static void fillMemtable(Backend backend) {
        for (int i = 0; i < 2; i++) put(backend, Bucket.KEY, "large" + i, "v".repeat(3 << 20));
    }

    private void copyFiles(String from, String to, String prefix) throws IOException {
        var target = Files.createDirectories(directory.resolve(to));
        for (var file : directory.resolve(from).toFile().listFiles((parent, name) -> name.startsWith(prefix))) {
            Files.write(target.resolve(file.getName()), Files.readAllBytes(file.toPath()));
        }
    }

    @Test
    void differentEngine_isRejected() {
        open().close();
        var other = engine == StorageEngine.LEVELDB ? StorageEngine.ROCKSDB : StorageEngine.LEVELDB;
        var failure = assertThrows(
                UncheckedIOException.class,
                () -> LevelDbBackend.open(
                        directory.resolve("db"), Clock.system(), new SystemDisk(), Optional.of(other)));
        var text = "was created by " + engine + ": start with --backend="
                + engine.name().toLowerCase(Locale.ROOT);
        assertTrue(failure.toString().contains(text), failure::toString);
    }

    @Test
    void records_surviveReopening() {
        var backend = open();
        put(backend, Bucket.KEY, "a", "1");
        backend.close();
        var again = open();
        assertArrayEquals(bytes("1"), again.get(Bucket.KEY, bytes("a")));
        assertTrue(again.sizeBytes() > 0);
        reclaim(again);
        assertArrayEquals(bytes("1"), again.get(Bucket.KEY, bytes("a")));
        again.close();
    }

    /**
     * LevelDB syncs its tables, but only the last of its logs. Syncing a large table would stall the disk for others.
     */
    @Test
    void unsyncedWritesThenSyncedWrite_areFlushedToSmallTables() throws IOException {
        assumeTrue(engine == StorageEngine.LEVELDB, "this is about its files");
        var value = new byte[64 << 10];
        var backend = open();
        for (int i = 0; i < 400; i++) {
            var records = new WriteBatch();
            records.put(Bucket.KEY, bytes("k" + i), value);
            backend.write(records, false);
        }
        put(backend, Bucket.KEY, "last", "1");
        try (var list = Files.list(directory.resolve("db"))) {
            var files = list.map(Path::toFile).toList();
            long inLogs = files.stream()
                    .filter(file -> file.getName().endsWith(".log"))
                    .mapToLong(File::length)
                    .sum();
            assertTrue(inLogs < 2 << 20, inLogs + " bytes in logs");
            for (var file : files) assertTrue(file.length() < 4 << 20, file + " of " + file.length() + " bytes");
        }
        backend.close();
        var again = open();
        for (int i = 0; i < 400; i++) assertArrayEquals(value, again.get(Bucket.KEY, bytes("k" + i)));
        assertArrayEquals(bytes("1"), again.get(Bucket.KEY, bytes("last")));
        again.close();
    }

    @Test
    void largeSyncedBatch_isInATableWhenTheWriteReturns() throws IOException {
        assumeTrue(engine == StorageEngine.LEVELDB, "this is about its files");
        var value = new byte[1 << 20];
        new Random(1).nextBytes(value);
        var records = new WriteBatch();
        for (int i = 0; i < 5; i++) records.put(Bucket.KEY, bytes("k" + i), value);
        var copy = Files.createDirectory(directory.resolve("copy"));
        try (var backend = open()) {
            backend.write(records, true);
            for (var file : directory.resolve("db").toFile().listFiles((parent, name) -> !name.endsWith(".log"))) {
                Files.copy(file.toPath(), copy.resolve(file.getName()));
            }
        }
        try (var withoutLogs = LevelDbBackend.open(copy, Clock.system(), new SystemDisk(), Optional.empty())) {
            for (int i = 0; i < 5; i++) assertArrayEquals(value, withoutLogs.get(Bucket.KEY, bytes("k" + i)));
        }
    }

    @Test
    void buckets_areSeparate() {
        var backend = open();
        for (var bucket : Bucket.values()) put(backend, bucket, "a", bucket.name());
        for (var bucket : Bucket.values()) {
            try (var records = backend.scan(bucket, new byte[0], null)) {
                assertTrue(records.next());
                assertArrayEquals(bytes("a"), records.key());
                assertArrayEquals(bytes(bucket.name()), records.value());
                assertFalse(records.next());
            }
        }
        assertNull(backend.get(Bucket.KEY, bytes("b")));
        backend.close();
    }

    @Test
    void view_ignoresLaterWrites() {
        var backend = open();
        put(backend, Bucket.KEY, "a", "1");
        try (var view = backend.view()) {
            put(backend, Bucket.KEY, "a", "2");
            try (var records = view.scan(Bucket.KEY, new byte[0], null)) {
                assertTrue(records.next());
                assertArrayEquals(bytes("1"), records.value());
            }
        }
        backend.close();
    }

    @Test
    void cursorsOfOneView_keepTheirOwnPositionsAndOutliveIt() {
        try (var backend = open()) {
            for (var key : List.of("a", "b", "c", "d")) put(backend, Bucket.KEY, key, key);
            put(backend, Bucket.META, "m", "1");
            var view = backend.view();
            put(backend, Bucket.KEY, "bb", "later");
            try (var one = view.scan(Bucket.KEY, new byte[0], bytes("d"));
                    var other = view.scan(Bucket.KEY, bytes("b"), null)) {
                assertEquals("a", next(one));
                assertEquals("b", next(other));
                assertArrayEquals(bytes("1"), view.get(Bucket.META, bytes("m")));
                other.seek(bytes("d"));
                view.close();
                assertEquals("b", next(one));
                assertEquals("c", next(one));
                assertEquals("d", next(other));
                assertFalse(one.next());
                assertFalse(other.next());
                assertFalse(one.next());
            }
        }
    }

    private static String next(Backend.Cursor cursor) {
        assertTrue(cursor.next());
        return text(cursor.key());
    }

    @Test
    void useAfterClose_throwsInsteadOfCrashing() {
        var backend = open();
        put(backend, Bucket.KEY, "a", "1");
        var cursor = backend.scan(Bucket.KEY, new byte[0], null);
        cursor.close();
        var view = backend.view();
        view.close();
        backend.close();
        backend.close();
        assertThrows(IllegalStateException.class, () -> backend.get(Bucket.KEY, bytes("a")));
        assertThrows(IllegalStateException.class, () -> backend.scan(Bucket.KEY, bytes("a"), null));
        assertThrows(IllegalStateException.class, () -> put(backend, Bucket.KEY, "a", "1"));
        assertThrows(IllegalStateException.class, backend::view);
        assertThrows(IllegalStateException.class, () -> reclaim(backend));
        assertThrows(IllegalStateException.class, cursor::next);
        assertThrows(IllegalStateException.class, () -> cursor.seek(bytes("a")));
        assertThrows(IllegalStateException.class, () -> view.scan(Bucket.KEY, bytes("a"), null));
        cursor.close();
        view.close();
    }

    @Test
    void close_waitsForAnOpenCursor() throws Exception {
        var backend = open();
        put(backend, Bucket.KEY, "a", "1");
        put(backend, Bucket.KEY, "b", "2");
        var cursor = backend.scan(Bucket.KEY, new byte[0], null);
        assertTrue(cursor.next());
        var closed = CompletableFuture.runAsync(backend::close);
        // New uses are rejected as soon as closing has begun, while the open cursor keeps working.
        while (!isRejected(backend)) LockSupport.parkNanos(1_000_000);
        assertFalse(closed.isDone());
        assertTrue(cursor.next());
        assertArrayEquals(bytes("b"), cursor.key());
        cursor.close();
        closed.get(30, TimeUnit.SECONDS);
        open().close();
    }

    @Test
    void closeWithLeakedCursor_doesNotFreeNativeResources() {
        var backend = open(directory.resolve("db"), new SystemDisk(), Duration.ofMillis(1));
        put(backend, Bucket.KEY, "a", "1");
        var forgotten = backend.scan(Bucket.KEY, new byte[0], null);
        assertThrows(IllegalStateException.class, backend::close);
        assertTrue(forgotten.next());
        assertArrayEquals(bytes("1"), forgotten.value());
        forgotten.close();
    }

    @Test
    void secondOpen_isRejected() {
        var backend = open();
        var failure = assertThrows(UncheckedIOException.class, this::open);
        assertTrue(failure.toString().contains("cannot open " + engine + " in " + directory));
        backend.close();
    }

    /** LevelDB renames CURRENT without a sync. The test repeats that rename on the simulated disk. */
    @Test
    void open_makesTheManifestRenameDurable() throws IOException { // track record D2
        for (int seed = 0; seed < 8; seed++) {
            var disk = new SimulatedDisk();
            var db = directory.resolve("db" + seed);
            disk.createDirectories(db);
            disk.open(db.resolve("CURRENT.tmp")).close();
            LevelDbBackend.Opener opener = (files, options) -> {
                var opened = engine.open(files, options);
                disk.rename(db.resolve("CURRENT.tmp"), db.resolve("CURRENT"));
                return opened;
            };
            LevelDbBackend.open(db, Clock.system(), disk, Duration.ofSeconds(30), engine, opener)
                    .close();

            disk.crash(new Random(seed));
            assertEquals(List.of("CURRENT"), disk.list(db));
        }
    }

    /** Witness files on the simulated disk become durable only if the directory is synced. */
    @Test
    void syncedWriteToANewLog_makesItsNameDurable() throws IOException {
        var disk = new SimulatedDisk();
        var db = directory.resolve("db");
        disk.createDirectories(db);
        try (var backend = open(db, disk, Duration.ofSeconds(30))) {
            put(backend, Bucket.KEY, "a", "1");
            fillMemtable(backend);
            for (int i = 0; i < 20; i++) disk.open(db.resolve("witness" + i)).close();
            put(backend, Bucket.KEY, "b", "1");
        }
        disk.crash(new Random(1));
        assertEquals(20, disk.list(db).size());
    }

    @Test
    void directorySyncFails_nothingStaysOpen() throws IOException {
        var disk = new SimulatedDisk();
        var db = directory.resolve("db");
        disk.createDirectories(db);
        disk.onEveryOperation((operation, path) -> {
            if (operation == SimulatedDisk.Operation.SYNC_DIRECTORY) throw new IOException("a broken disk");
        });
        var wrapFailure = assertThrows(UncheckedIOException.class, () -> open(db, disk, Duration.ofSeconds(1)));
        assertTrue(wrapFailure.toString().contains("a broken disk"), wrapFailure.toString());
        open().close();
    }

    @Test
    void lowDiskSpace_failsBeforeLevelDbWrites() throws IOException { // track record D20
        var disk = new SimulatedDisk();
        var db = directory.resolve("db");
        disk.createDirectories(db);
        disk.limitTo(LevelDbBackend.SPACE_FOR_COMPACTION_BYTES + 1000);
        var backend = open(db, disk, Duration.ofSeconds(30));
        disk.limitTo(LevelDbBackend.spaceToWriteBytes(backend.sizeBytes()) + 1000);
        put(backend, Bucket.KEY, "a", "1".repeat(400));

        var noSpace = assertThrows(DiskFullException.class, () -> put(backend, Bucket.KEY, "b", "2".repeat(600)));
        assertTrue(noSpace.toString().contains("No space left on device: the store needs "), noSpace::toString);
        assertNull(backend.get(Bucket.KEY, bytes("b")));
        assertArrayEquals(bytes("1".repeat(400)), backend.get(Bucket.KEY, bytes("a")));
        disk.limitTo(Long.MAX_VALUE);
        put(backend, Bucket.KEY, "b", "2".repeat(600));
        backend.close();

        disk.limitTo(LevelDbBackend.SPACE_FOR_COMPACTION_BYTES - 1);
        var tooLate = assertThrows(DiskFullException.class, () -> open(db, disk, Duration.ofSeconds(30)));
        assertTrue(tooLate.toString().contains("No space left on device"), tooLate::toString);
    }

    /** LevelDB by itself would open and silently skip the batch. */
    @Test
    void bitFlipBeforeTheLastBatch_isRejected() throws IOException {
        assumeTrue(engine == StorageEngine.LEVELDB, "this is about its files");
        var log = logOfThreeBatches();
        var content = Files.readAllBytes(log);
        int lastBatch = startOfLastBatch(content);
        for (int bit = 0; bit < lastBatch * Byte.SIZE; bit += TestSize.of(7, 1)) {
            var corrupted = content.clone();
            corrupted[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
            Files.write(log, corrupted);
            var failure = assertThrows(UncheckedIOException.class, this::open, "bit " + bit);
            assertTrue(String.valueOf(failure.getMessage()).contains(log + " is corrupt at byte "));
        }
        Files.write(log, content);
        var backend = open();
        assertArrayEquals(bytes("3"), backend.get(Bucket.KEY, bytes("c")));
        backend.close();
    }

    @Test
    void tornLastBatch_isLeftOut() throws IOException {
        assumeTrue(engine == StorageEngine.LEVELDB, "this is about its files");
        var log = logOfThreeBatches();
        var content = Files.readAllBytes(log);
        int from = startOfLastBatch(content);
        Arrays.fill(content, from + 9, endOfRecord(content, from), (byte) 0);
        Files.write(log, content);
        var backend = open();
        assertArrayEquals(bytes("2"), backend.get(Bucket.KEY, bytes("b")));
        assertNull(backend.get(Bucket.KEY, bytes("c")));
        backend.close();
    }

    /** The log begins with the empty batch that {@link StorageEngine#LEVELDB} writes when it opens a store. */
    private static int startOfLastBatch(byte[] log) {
        return endOfRecord(log, endOfRecord(log, endOfRecord(log, 0)));
    }

    private Path logOfThreeBatches() throws IOException {
        var backend = open();
        put(backend, Bucket.KEY, "a", "1");
        put(backend, Bucket.KEY, "b", "2");
        put(backend, Bucket.KEY, "c", "3");
        backend.close();
        try (var files = Files.list(directory.resolve("db"))) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** A record has a seven-byte header, two bytes of which are the length. */
    private static int endOfRecord(byte[] log, int start) {
        return start + 7 + Byte.toUnsignedInt(log[start + 4]) + (Byte.toUnsignedInt(log[start + 5]) << 8);
    }

    private static boolean isRejected(Backend backend) {
        try {
            backend.get(Bucket.KEY, bytes("a"));
            return false;
        } catch (IllegalStateException e) {
            return true;
        }
    }

    private LevelDbBackend open() {
        return open(directory.resolve("db"), new SystemDisk(), Duration.ofSeconds(30));
    }

    private static void put(Backend backend, Bucket bucket, String key, String value) {
        var batch = new WriteBatch();
        batch.put(bucket, bytes(key), bytes(value));
        backend.write(batch, true);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.US_ASCII);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static void reclaim(Backend backend) {
        for (var bucket : Bucket.values()) backend.reclaim(bucket, new byte[] {0}, new byte[] {(byte) 0xff});
    }

    @Test
    void directoryNamedLikeAnError_isNotTakenForDamage() {
        var failure = new IOException("IO error: /Corruption/db/LOCK: Permission denied");
        assertEquals(
                UncheckedIOException.class,
                EngineErrors.translate(failure, engine, Path.of("/Corruption/db"), true)
                        .getClass());
    }
}
