package io.actd.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.environment.Clock;
import io.actd.environment.SystemDisk;
import io.actd.environment.engine.Backend;
import io.actd.environment.engine.Bucket;
import io.actd.environment.engine.WriteBatch;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** LevelDB itself says whether a directory is one of its own. */
final class SortedFillTest {
    private static final byte[] FIRST = {};

    @TempDir
    Path directory;

    @BeforeEach
    void newStoresAreOfLevelDb() {
        assumeTrue(Library.ofThisMachine() == Library.LEVELDB);
    }

    private SortedFill begin() {
        var fill = SortedFill.begin(directory, new SystemDisk(), Runnable::run);
        assertNotNull(fill);
        return fill;
    }

    private LevelDbBackend open() {
        return LevelDbBackend.open(directory, Clock.system(), new SystemDisk());
    }

    private static Map<String, Integer> rows(Backend backend, Bucket bucket) {
        var rows = new TreeMap<String, Integer>();
        try (var cursor = backend.scan(bucket, FIRST, null)) {
            while (cursor.next()) rows.put(text(cursor.key()), Arrays.hashCode(cursor.value()));
        }
        return rows;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Enough for several tables; keys of all lengths, and values from nothing to more than a table holds. */
    @Test
    void whatWasFilled_isReadChangedAndReopenedByTheEngine() {
        var random = new Random(7);
        var model = new TreeMap<String, Integer>();
        var fill = begin();
        assertTrue(fill.add(Bucket.ALARM, FIRST, FIRST));
        for (int i = 0; i < 60_000; i++) {
            var key = "%08d".formatted(i) + "x".repeat(random.nextInt(40)) + (char) random.nextInt(256);
            var value = new byte[i == 30_000 ? 9 << 20 : random.nextInt(i % 100 == 0 ? 20_000 : 600)];
            random.nextBytes(value);
            assertTrue(fill.add(Bucket.KEY, bytes(key), value));
            model.put(key, Arrays.hashCode(value));
        }
        assertTrue(fill.add(Bucket.META, bytes("last"), bytes("row")));
        fill.finish();

        try (var backend = open()) {
            assertEquals(1, rows(backend, Bucket.ALARM).size());
            assertEquals(model, rows(backend, Bucket.KEY));
            assertEquals(
                    Arrays.hashCode(bytes("row")), rows(backend, Bucket.META).get("last"));
            var changes = new WriteBatch();
            for (var key : model.keySet().stream().limit(20_000).toList()) {
                if (key.hashCode() % 2 == 0) {
                    changes.delete(Bucket.KEY, bytes(key));
                    model.remove(key);
                } else {
                    changes.put(Bucket.KEY, bytes(key), FIRST);
                    model.put(key, Arrays.hashCode(FIRST));
                }
            }
            backend.write(changes, true);
            backend.reclaim(Bucket.KEY, FIRST, bytes("00020000"));
            assertEquals(model, rows(backend, Bucket.KEY));
        }
        try (var backend = open()) {
            assertEquals(model, rows(backend, Bucket.KEY));
        }
    }

    @Test
    void aRowOutOfOrder_isLeftToTheEngine() {
        var fill = begin();
        assertTrue(fill.add(Bucket.KEY, bytes("b"), FIRST));
        assertFalse(fill.add(Bucket.KEY, bytes("b"), FIRST));
        assertFalse(fill.add(Bucket.KEY, bytes("a"), FIRST));
        assertFalse(fill.add(Bucket.AUTH, bytes("c"), FIRST));
        assertTrue(fill.add(Bucket.KEY, bytes("b\0"), FIRST));
        fill.finish();
        try (var backend = open()) {
            assertEquals(2, rows(backend, Bucket.KEY).size());
        }
    }

    @Test
    void noRowsAtAll_areAnEmptyStore() {
        begin().finish();
        try (var backend = open()) {
            assertTrue(rows(backend, Bucket.KEY).isEmpty());
        }
    }

    @Test
    void aChangedByte_isFoundWhenItIsRead() throws Exception {
        var fill = begin();
        for (int i = 0; i < 1000; i++) fill.add(Bucket.KEY, bytes("%04d".formatted(i)), new byte[100]);
        fill.finish();
        var table = directory.resolve("000002.sst");
        var content = Files.readAllBytes(table);
        content[50_000] ^= 1;
        Files.write(table, content);
        try (var backend = open()) {
            assertThrows(UncheckedIOException.class, () -> rows(backend, Bucket.KEY));
        }
    }
}
