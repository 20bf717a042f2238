package io.actd.persistence.backend.engine;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.primitives.Bytes;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.iq80.leveldb.DB;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.FlushOptions;

/** A database opens with all its synced records after a power loss, and is refused if synced records are damaged. */
@ParameterizedClass
@EnumSource(StorageEngine.class)
final class EngineRecoveryTest {
    private static final int SECTOR_BYTES = 512;
    private static final byte[] AFTER_ALL_KEYS = {(byte) 0xff};
    private static final String MANIFEST = "MANIFEST-\\d+";
    private static final String LOG = "\\d+\\.log";
    private static final String TABLE = "\\d+\\.sst";

    /** What is left of a record of three sectors that was not synced. */
    enum Tail {
        SHORT_HEADER,
        SHORT_RECORD,
        ZEROS,
        FIRST_SECTOR,
        LAST_SECTORS,
        GARBAGE;

        byte[] bytes() {
            var record = record(3 * SECTOR_BYTES);
            return switch (this) {
                case SHORT_HEADER -> Arrays.copyOf(record, 3);
                case SHORT_RECORD -> Arrays.copyOf(record, SECTOR_BYTES);
                case ZEROS -> new byte[64 << 10];
                case FIRST_SECTOR -> Arrays.copyOf(Arrays.copyOf(record, SECTOR_BYTES), record.length);
                case LAST_SECTORS ->
                    Bytes.concat(new byte[SECTOR_BYTES], Arrays.copyOfRange(record, SECTOR_BYTES, record.length));
                case GARBAGE -> random(40_000);
            };
        }
    }

    private final StorageEngine engine;
    private @Nullable DB opened;

    @TempDir
    Path directory;

    EngineRecoveryTest(StorageEngine engine) {
        assumeTrue(engine != StorageEngine.LEVELDB || Platform.isGlibcOnAmd64(), "LevelDB needs Linux on x86-64");
        this.engine = engine;
    }

    @ParameterizedTest
    @EnumSource(Tail.class)
    void unsyncedEndOfEveryFile_isCutOff(Tail tail) throws IOException {
        try (var backend = open()) {
            put(backend, "a");
            flush();
            put(backend, "b");
        }
        // The manifest of a database that was just opened has other records than one after a flush.
        for (int start = 0; start < 3; start++) {
            for (var file : files(String.join("|", MANIFEST, LOG, TABLE, "CURRENT"))) append(file, tail.bytes());
            assertEquals(List.of("a", "b"), keys());
        }
    }

    @Test
    void tornManifestOfADatabaseWithoutTables_isCutOff() throws IOException {
        try (var backend = open()) {
            put(backend, "a");
        }
        append(files(MANIFEST).getLast(), Tail.FIRST_SECTOR.bytes());
        assertEquals(List.of("a"), keys());
    }

    @ParameterizedTest
    @EnumSource(names = {"ZEROS", "GARBAGE"})
    void unfinishedFilesThatNothingNames_areIgnored(Tail content) throws IOException {
        try (var backend = open()) {
            put(backend, "a");
        }
        long next = LevelDbLogs.list(db()).getLast() + 1;
        for (long number = next; number < next + 8; number++) {
            for (var name : List.of("%06d.sst", "MANIFEST-%06d", "%06d.dbtmp")) {
                var file = db().resolve(name.formatted(number));
                if (!Files.exists(file)) Files.write(file, content.bytes());
            }
        }
        Files.write(db().resolve("%06d.log".formatted(next + 8)), content.bytes());
        try (var backend = open()) {
            put(backend, "b");
            flush();
        }
        assertEquals(List.of("a", "b"), keys());
    }

    /** The table is complete, and the log that it replaces still exists. */
    @Test
    void powerLossWhileAFlushIsRecorded_keepsTheRecordsOfTheLog() throws IOException {
        open().close();
        Path log;
        byte[] logged;
        try (var backend = open()) {
            put(backend, "a");
            log = files(LOG).getLast();
            logged = Files.readAllBytes(log);
            flush();
        }
        Files.write(log, logged);
        damageRecordOfLastTable();
        assertEquals(List.of("a"), keys());
    }

    @Test
    void damagedRecordOfAFlush_isRejectedAtEveryStart() throws IOException {
        open().close();
        try (var backend = open()) {
            put(backend, "a");
            flush();
        }
        damageRecordOfLastTable();
        assertRejectedWithoutLosingTables();
    }

    @Test
    void damagedRecordOfAMerge_isRejectedAtEveryStart() throws IOException {
        try (var backend = open()) {
            for (int i = 0; i < 2; i++) {
                put(backend, "a");
                backend.reclaim(Bucket.KEY, new byte[0], RecordCodec.utf8("z"));
            }
        }
        damageRecordOfLastTable();
        assertRejectedWithoutLosingTables();
    }

    /** The manifest ends with a flush, with the table that a start has made of a log, or with a start without one. */
    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1", "false, 2", "true, 1"})
    void bitFlipAnywhereInTheManifest_isRejectedOrLosesNothing(boolean flushes, int laterStarts) throws IOException {
        try (var backend = open()) {
            put(backend, "a");
            if (flushes) flush();
        }
        for (int start = 0; start < laterStarts; start++) open().close();
        var manifest = files(MANIFEST).getLast();
        var content = Files.readAllBytes(manifest);
        var intact = Files.move(db(), directory.resolve("intact"));
        for (int at = 0; at < content.length; at += 7) {
            new SystemDisk().delete(db());
            Files.createDirectory(db());
            for (var file : intact.toFile().listFiles()) Files.copy(file.toPath(), db().resolve(file.getName()));
            var damaged = content.clone();
            damaged[at] ^= 1;
            Files.write(manifest, damaged);
            try {
                assertEquals(List.of("a"), keys(), "byte " + at);
            } catch (CorruptStoreException rejected) {
                assertEquals(content.length, Files.size(manifest), "byte " + at);
            }
        }
    }

    @Test
    void damagedBatchBeforeAnother_isRejected() throws IOException {
        try (var backend = open()) {
            put(backend, "first");
            put(backend, "second");
        }
        var log = files(LOG).getLast();
        var content = Files.readAllBytes(log);
        content[Bytes.indexOf(content, RecordCodec.utf8("first"))] ^= 1;
        Files.write(log, content);
        assertRejectedWithoutLosingTables();
    }

    @Test
    void tableThatLacksItsEnd_isRejected() throws IOException {
        try (var backend = open()) {
            put(backend, "a");
            flush();
        }
        var table = files(TABLE).getLast();
        var content = Files.readAllBytes(table);
        Files.write(table, Bytes.concat(Arrays.copyOf(content, content.length / 2), Tail.ZEROS.bytes()));
        assertThrows(CorruptStoreException.class, this::keys);
    }

    private void assertRejectedWithoutLosingTables() {
        var tables = files(TABLE);
        for (int start = 0; start < 2; start++) assertThrows(CorruptStoreException.class, this::open);
        assertEquals(tables, files(TABLE));
    }

    /** Flips a bit in the last record of the manifest that names the key {@code a}. */
    private void damageRecordOfLastTable() throws IOException {
        var manifest = files(MANIFEST).getLast();
        var content = Files.readAllBytes(manifest);
        int at = content.length - 2;
        while (at > 0 && !(content[at] == Bucket.KEY.number() && content[at + 1] == 'a')) at--;
        assertTrue(at > 0);
        content[at] ^= 1;
        Files.write(manifest, content);
    }

    /** Returns a valid record in the format of logs and manifests. */
    private static byte[] record(int payloadBytes) {
        return LevelDbLogReaderTest.fragment(LevelDbLogReaderTest.FULL, random(payloadBytes));
    }

    private static byte[] random(int length) {
        var bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    private static void append(Path file, byte[] bytes) throws IOException {
        Files.write(file, bytes, StandardOpenOption.APPEND);
    }

    private List<Path> files(String pattern) {
        return Arrays.stream(db().toFile().list((parent, name) -> name.matches(pattern)))
                .sorted()
                .map(db()::resolve)
                .toList();
    }

    private List<String> keys() {
        var keys = new ArrayList<String>();
        try (var backend = open();
                var records = backend.scan(Bucket.KEY, new byte[0], null)) {
            while (records.next()) keys.add(RecordCodec.text(records.key()));
        }
        return keys;
    }

    private static void put(Backend backend, String key) {
        var batch = new WriteBatch();
        batch.put(Bucket.KEY, RecordCodec.utf8(key), new byte[1]);
        backend.write(batch, true);
    }

    /** Turns the log into a table, and merges nothing. */
    private void flush() {
        if (Objects.requireNonNull(opened) instanceof RocksDbAdapter adapter) {
            try (var options = new FlushOptions().setWaitForFlush(true)) {
                assertDoesNotThrow(() -> adapter.db().flush(options));
            }
        } else {
            opened.compactRange(AFTER_ALL_KEYS, AFTER_ALL_KEYS);
        }
    }

    private Path db() {
        return directory.resolve("db");
    }

    private Backend open() {
        LevelDbBackend.Opener opener = (files, options) -> opened = engine.open(files, options);
        return LevelDbBackend.open(db(), Clock.system(), new SystemDisk(), Duration.ofSeconds(30), engine, opener);
    }
}
