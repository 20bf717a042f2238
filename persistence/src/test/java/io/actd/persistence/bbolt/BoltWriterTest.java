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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A written file is read back. Tests with real processes show that etcd reads it, too. */
class BoltWriterTest {
    @TempDir
    Path directory;

    private static TreeMap<byte[], byte[]> rows(Random random, int count, int longestKey, int longestValue) {
        var rows = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
        while (rows.size() < count) {
            var key = new byte[1 + random.nextInt(longestKey)];
            random.nextBytes(key);
            rows.put(key, new byte[random.nextInt(longestValue + 1)]);
        }
        return rows;
    }

    private static void write(BoltWriter writer, Map<String, TreeMap<byte[], byte[]>> buckets) throws IOException {
        for (var bucket : buckets.entrySet()) {
            writer.bucket(bucket.getKey().getBytes(UTF_8));
            for (var row : bucket.getValue().entrySet()) writer.row(row.getKey(), row.getValue());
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
    void everything_is_read_back_at_exactly_the_rehearsed_length(int count) throws IOException {
        var random = new Random(count);
        var buckets =
                Map.of("b", rows(random, count, 30, 40), "a", rows(random, 3, 100, 10), "c", rows(random, 0, 1, 1));
        var rehearsal = BoltWriter.rehearsal();
        write(rehearsal, buckets);
        long pages = rehearsal.pages();
        assertReads(file(pages, buckets), buckets);
        assertReads(file(pages + 100, buckets), buckets);
        assertThrows(IllegalStateException.class, () -> file(pages - 1, buckets));
    }

    @Test
    void rows_of_any_size_fit() throws IOException {
        var random = new Random(1);
        var buckets = Map.of("long", rows(random, 300, 30_000, 300_000));
        var rehearsal = BoltWriter.rehearsal();
        write(rehearsal, buckets);
        assertReads(file(rehearsal.pages(), buckets), buckets);
    }

    /** No bucket takes more pages than announced, and for those of etcd's size it is not much less. */
    @Test
    void the_estimate_is_never_too_low() throws IOException {
        var random = new Random(2);
        for (int round = 0; round < 60; round++) {
            int keyBytes = round % 2 == 0 ? 17 : 1 + random.nextInt(5000);
            int valueBytes = 1 << random.nextInt(round % 2 == 0 ? 18 : 10);
            int count = 1 + random.nextInt(Math.max(1, (4 << 20) / (keyBytes + valueBytes)));
            var writer = BoltWriter.rehearsal();
            long empty = writer.pages();
            writer.bucket(new byte[] {1});
            for (int i = 0; i < count; i++) {
                writer.row(ByteBuffer.allocate(Math.max(4, keyBytes)).putInt(i).array(), new byte[valueBytes]);
            }
            long used = writer.pages() - empty;
            long most = BoltWriter.mostPages(
                    count, (long) count * (Math.max(4, keyBytes) + valueBytes), Math.max(4, keyBytes));
            assertTrue(used <= most, used + " pages, announced " + most);
            if (keyBytes == 17) assertTrue(most <= used * 1.15 + 10, used + " pages, announced " + most);
        }
    }

    @Test
    void rows_out_of_order_are_refused() throws IOException {
        var writer = new BoltWriter(OutputStream.nullOutputStream(), 10);
        writer.bucket(new byte[] {1});
        writer.row(new byte[] {2}, new byte[0]);
        assertThrows(IllegalArgumentException.class, () -> writer.row(new byte[] {2}, new byte[0]));
    }
}
