package io.actd.persistence.bbolt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A written file is read back. Tests with real processes show that etcd reads it, too. */
class BoltWriterTest {
    @TempDir
    Path directory;

    private static TreeMap<byte[], byte[]> records(Random random, int count, int maxKeyBytes, int maxValueBytes) {
        var records = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
        while (records.size() < count) {
            var key = new byte[1 + random.nextInt(maxKeyBytes)];
            random.nextBytes(key);
            records.put(key, new byte[random.nextInt(maxValueBytes + 1)]);
        }
        return records;
    }

    private static void write(BoltWriter writer, Map<String, TreeMap<byte[], byte[]>> buckets) throws IOException {
        for (var bucket : buckets.entrySet()) {
            writer.bucket(bucket.getKey().getBytes(UTF_8));
            for (var record : bucket.getValue().entrySet()) writer.put(record.getKey(), record.getValue());
        }
    }

    private Path file(long pages, Map<String, TreeMap<byte[], byte[]>> buckets) throws IOException {
        var path = directory.resolve("written.db");
        try (var out = Files.newOutputStream(path)) {
            var writer = new BoltWriter(out, pages);
            write(writer, buckets);
            while (!writer.finish()) {}
        }
        return path;
    }

    private static void assertReads(Path path, Map<String, TreeMap<byte[], byte[]>> buckets) throws IOException {
        try (var file = BoltFile.open(path)) {
            assertEquals(Files.size(path), file.sizeBytes());
            var names = new ArrayList<String>();
            file.buckets().forEach(names::add);
            assertEquals(List.copyOf(new TreeMap<>(buckets).keySet()), names);
            for (var bucket : buckets.entrySet()) {
                var left = new TreeMap<>(bucket.getValue());
                file.read(bucket.getKey(), (key, value) -> assertArrayEquals(left.remove(key), value));
                assertTrue(left.isEmpty(), bucket.getKey());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 100, 5000, 100_000})
    @Tag("slow")
    void pageCountOfDryRun_isExactlyEnough(int count) throws IOException {
        var random = new Random(count);
        var buckets = Map.of(
                "b", records(random, count, 30, 40), "a", records(random, 3, 100, 10), "c", records(random, 0, 1, 1));
        var dryRun = BoltWriter.dryRun();
        write(dryRun, buckets);
        long pages = dryRun.pages();
        assertReads(file(pages, buckets), buckets);
        assertReads(file(pages + 100, buckets), buckets);
        assertThrows(IllegalStateException.class, () -> file(pages - 1, buckets));
    }

    @Test
    void largeRecords_areReadBack() throws IOException {
        var random = new Random(1);
        var buckets = Map.of("long", records(random, 300, 30_000, 300_000));
        var dryRun = BoltWriter.dryRun();
        write(dryRun, buckets);
        assertReads(file(dryRun.pages(), buckets), buckets);
    }

    /** No bucket needs more pages than estimated, and with etcd's key size the estimate is close. */
    @Test
    void maxPages_isNeverTooLow() throws IOException {
        var random = new Random(2);
        for (int round = 0; round < 60; round++) {
            int keyBytes = round % 2 == 0 ? 17 : 1 + random.nextInt(5000);
            int valueBytes = 1 << random.nextInt(round % 2 == 0 ? 18 : 10);
            int count = 1 + random.nextInt(Math.max(1, (4 << 20) / (keyBytes + valueBytes)));
            var writer = BoltWriter.dryRun();
            long empty = writer.pages();
            writer.bucket(new byte[] {1});
            for (int i = 0; i < count; i++) {
                writer.put(ByteBuffer.allocate(Math.max(4, keyBytes)).putInt(i).array(), new byte[valueBytes]);
            }
            long used = writer.pages() - empty;
            long max = BoltWriter.maxPages(
                    count, (long) count * (Math.max(4, keyBytes) + valueBytes), Math.max(4, keyBytes));
            assertTrue(used <= max, used + " pages, announced " + max);
            if (keyBytes == 17) assertTrue(max <= used * 1.15 + 10, used + " pages, announced " + max);
        }
    }

    @Test
    void keysOutOfOrder_areRejected() throws IOException {
        var writer = new BoltWriter(OutputStream.nullOutputStream(), 10);
        writer.bucket(new byte[] {1});
        writer.put(new byte[] {2}, new byte[0]);
        assertThrows(IllegalArgumentException.class, () -> writer.put(new byte[] {2}, new byte[0]));
    }
}
