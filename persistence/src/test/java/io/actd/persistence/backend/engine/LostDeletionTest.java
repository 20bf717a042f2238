package io.actd.persistence.backend.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.iq80.leveldb.DB;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds the tables with which LevelDB loses a deletion if a snapshot is held. Puts and their deletions are merged into
 * four tables of level 1, above four small tables of level 2. The first and the third end between a deletion and its
 * put.
 */
final class LostDeletionTest {
    private static final int KEYS = 1600;
    private static final int IN_THIRD_TABLE = 1200;
    /** At this length, a table ends after an odd number of records. */
    private static final int KEY_BYTES = 2001;

    private static final byte[] NOTHING = {};
    private static final byte[] AFTER_ALL_KEYS = {(byte) 0xff};

    private final AtomicReference<DB> db = new AtomicReference<>();

    @TempDir
    Path directory;

    @BeforeEach
    void requireLevelDb() {
        assumeTrue(Platform.isGlibcOnAmd64(), "LevelDB needs Linux on x86-64");
    }

    @Test
    void deletionsWhileAViewIsOpen_stayDeleted() throws Exception {
        try (var backend = open()) {
            deleteAllWhileHolding(backend, backend::view);
            assertEquals(List.of(), found(backend));
            merge(IN_THIRD_TABLE);
            assertEquals(List.of(), found(backend));
        }
    }

    /** Shows that the other tests provoke the fault. */
    @Test
    void deletionsWhileASnapshotIsHeld_areLostByLevelDb() throws Exception {
        try (var backend = open()) {
            deleteAllWhileHolding(backend, () -> db().getSnapshot());
            assertEquals(1, found(backend).size(), this::tables);
            merge(IN_THIRD_TABLE);
            assertEquals(2, found(backend).size(), this::tables);
        }
    }

    @Test
    void versionsThatASnapshotHasSplit_stayDeletedAfterTheNextOpen() throws Exception {
        try (var backend = open()) {
            deleteAllWhileHolding(backend, () -> db().getSnapshot());
        }
        try (var backend = open()) {
            assertEquals(List.of(), found(backend));
            merge(IN_THIRD_TABLE);
            assertEquals(List.of(), found(backend));
        }
    }

    private void deleteAllWhileHolding(Backend backend, Supplier<AutoCloseable> reader) throws Exception {
        // A merge would take the next table of level 1 along, if that needed no further table of level 2.
        for (int key : List.of(0, KEYS / 2, IN_THIRD_TABLE, KEYS - 1)) {
            var below = new WriteBatch();
            below.put(Bucket.KEY, key(key), NOTHING);
            writeTable(backend, below);
        }
        var puts = new WriteBatch();
        var deletions = new WriteBatch();
        for (int i = 0; i < KEYS; i++) {
            puts.put(Bucket.KEY, key(i), NOTHING);
            deletions.delete(Bucket.KEY, key(i));
        }
        writeTable(backend, puts);
        try (var held = reader.get()) {
            writeTable(backend, deletions);
            merge(0);
        }
    }

    /** Merges level 0 into level 1, and then only the table with this key into level 2. */
    private void merge(int key) {
        var stored = LevelDbBackend.withPrefix(Bucket.KEY, key(key));
        db().compactRange(stored, stored);
    }

    private void writeTable(Backend backend, WriteBatch batch) {
        backend.write(batch, true);
        db().compactRange(AFTER_ALL_KEYS, AFTER_ALL_KEYS);
    }

    private static List<Integer> found(Backend backend) {
        return IntStream.range(0, KEYS)
                .filter(i -> backend.get(Bucket.KEY, key(i)) != null)
                .boxed()
                .toList();
    }

    /** The gaps let LevelDB shorten the keys of an index, so that level 1 stays below the size that starts a merge. */
    private static byte[] key(int number) {
        return ByteBuffer.allocate(KEY_BYTES).putInt(2 * number).array();
    }

    private String tables() {
        return db().getProperty("leveldb.sstables").replace("\\x00", "");
    }

    private DB db() {
        return Objects.requireNonNull(db.get());
    }

    private Backend open() throws IOException {
        var engine = StorageEngine.LEVELDB;
        LevelDbBackend.Opener opener = (files, options) -> {
            db.set(engine.open(files, options));
            return db();
        };
        return LevelDbBackend.open(
                directory.resolve("db"), Clock.system(), new SystemDisk(), Duration.ofSeconds(30), engine, opener);
    }
}
