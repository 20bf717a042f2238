package io.actd.persistence.backend.buffer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.engine.LevelDbBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.MemoryBackend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BufferedBackendTest {
    private static final List<Bucket> BUCKETS = List.of(Bucket.KEY, Bucket.LEASE, Bucket.META);

    /** The records of each bucket, in a plain map. */
    private static final class Model {
        final List<NavigableMap<byte[], byte[]>> buckets = new ArrayList<>();

        Model() {
            BUCKETS.forEach(bucket -> buckets.add(new TreeMap<>(Arrays::compareUnsigned)));
        }

        NavigableMap<byte[], byte[]> records(Bucket bucket) {
            return buckets.get(BUCKETS.indexOf(bucket));
        }
    }

    @Test
    void randomOperationsInMemory_matchAPlainMap() {
        for (long seed = 1; seed <= 200; seed++) run(seed, new MemoryBackend());
    }

    @Test
    void randomOperationsOnLevelDb_matchAPlainMap(@TempDir Path directory) {
        for (long seed = 1; seed <= 3; seed++) {
            run(
                    seed,
                    LevelDbBackend.open(
                            directory.resolve("db" + seed), Clock.system(), new SystemDisk(), Optional.empty()));
        }
    }

    @Test
    void scanWithoutUpperBound_omitsRevisionsThatAreBufferedLater() {
        var backend = BufferedBackend.inMemory();
        for (byte key = 1; key <= 3; key++) backend.put(Bucket.KEY, new byte[] {key}, new byte[1]);
        try (var records = backend.scan(Bucket.KEY, new byte[0], null)) {
            backend.put(Bucket.KEY, new byte[] {4}, new byte[1]);

            int count = 0;
            while (records.next()) count++;
            assertEquals(3, count);
        }
    }

    @Test
    void seekToAnEarlierKey_doesNotMoveTheCursor() {
        var backend = BufferedBackend.inMemory();
        for (byte key = 1; key <= 3; key++) backend.put(Bucket.KEY, new byte[] {key}, new byte[1]);
        try (var records = backend.scan(Bucket.KEY, new byte[] {2}, null)) {
            records.seek(new byte[] {1});

            assertTrue(records.next());
            assertEquals(2, records.key()[0]);
        }
    }

    private static void run(long seed, Backend delegate) {
        var random = new Random(seed);
        var model = new Model();
        try (var backend = new BufferedBackend(delegate, new Failpoints())) {
            BufferedBackend.Flush flush = null;
            for (int i = 0; i < 300; i++) {
                var bucket = BUCKETS.get(random.nextInt(BUCKETS.size()));
                var key = key(random, i);
                switch (random.nextInt(8)) {
                    case 0 -> {
                        backend.delete(bucket, key);
                        model.records(bucket).remove(key);
                    }
                    case 1 -> {
                        if (flush == null) {
                            flush = backend.beginFlush(() -> true);
                        } else {
                            flush.run();
                            flush = null;
                        }
                    }
                    case 2 -> assertArrayEquals(model.records(bucket).get(key), backend.get(bucket, key));
                    case 3 -> assertSameScan(backend, model, bucket, random);
                    default -> {
                        var value = new byte[random.nextInt(3)];
                        random.nextBytes(value);
                        backend.put(bucket, key, value);
                        model.records(bucket).put(key, value);
                    }
                }
            }
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("seed " + seed, e);
        }
    }

    // Mostly ascending, like revisions, and sometimes random.
    private static byte[] key(Random random, int step) {
        int number = random.nextInt(4) > 0 ? step : random.nextInt(300);
        return new byte[] {(byte) (number >> 8), (byte) number};
    }

    private static void assertSameScan(BufferedBackend backend, Model model, Bucket bucket, Random random) {
        var from = key(random, random.nextInt(300));
        byte @Nullable [] to = random.nextBoolean() ? null : key(random, random.nextInt(300));
        var expected = new ArrayList<String>();
        var current = new ArrayList<String>();
        var left = new TreeMap<byte[], byte[]>(model.records(bucket));
        left.headMap(from, false).clear();
        if (to != null) left.tailMap(to, true).clear();
        try (var records = backend.scan(bucket, from, to)) {
            while (records.next()) {
                current.add(text(records.key(), records.value()));
                var first = left.pollFirstEntry();
                expected.add(first == null ? "none" : text(first.getKey(), first.getValue()));
                if (random.nextInt(4) == 0) {
                    var target = key(random, random.nextInt(300));
                    if (Arrays.compareUnsigned(target, from) < 0) continue;
                    records.seek(target);
                    left.headMap(target, false).clear();
                }
            }
        }
        if (!left.isEmpty()) expected.add("more");
        assertEquals(expected, current);
    }

    private static String text(byte[] key, byte[] value) {
        return HexFormat.of().formatHex(key) + "=" + HexFormat.of().formatHex(value);
    }

    @Test
    void crash_losesWhatWasNotFlushedAndNothingElse() {
        var delegate = new MemoryBackend();
        var backend = new BufferedBackend(delegate, new Failpoints());
        backend.put(Bucket.META, bytes("a"), bytes("1"));
        flush(backend);
        backend.put(Bucket.META, bytes("a"), bytes("2"));
        var inFlight = Objects.requireNonNull(backend.beginFlush(() -> true));
        backend.put(Bucket.META, bytes("a"), bytes("3"));
        assertTrue(backend.bufferedBytes() > 0);
        delegate.crash();
        assertArrayEquals(bytes("1"), new BufferedBackend(delegate, new Failpoints()).get(Bucket.META, bytes("a")));
        assertThrows(IllegalStateException.class, () -> backend.beginFlush(() -> true));
        inFlight.run();
        delegate.crash();
        assertArrayEquals(bytes("2"), new BufferedBackend(delegate, new Failpoints()).get(Bucket.META, bytes("a")));
    }

    @Test
    void flushedView_showsOnlyTheLastFlush() {
        var backend = new BufferedBackend(new MemoryBackend(), new Failpoints());
        backend.put(Bucket.META, bytes("a"), bytes("1"));
        flush(backend);
        backend.put(Bucket.META, bytes("a"), bytes("2"));
        try (var view = backend.flushedView()) {
            flush(backend);
            try (var records = view.scan(Bucket.META, new byte[0], null)) {
                assertTrue(records.next());
                assertArrayEquals(bytes("1"), records.value());
                assertFalse(records.next());
            }
        }
        assertNull(backend.beginFlush(() -> true));
        backend.close();
    }

    @Test
    void flush_hitsFailpointsBeforeAndAfterTheWrite() {
        var delegate = new MemoryBackend();
        var failpoints = new Failpoints();
        var current = new ArrayList<String>();
        var backend = new BufferedBackend(delegate, failpoints);
        for (var name : List.of("backend-before-flush", "backend-after-flush")) {
            failpoints.arm(
                    name, hit -> current.add(hit + (delegate.get(Bucket.META, bytes("a")) == null ? " -" : " +")));
        }
        backend.put(Bucket.META, bytes("a"), bytes("1"));
        flush(backend);
        assertEquals(List.of("backend-before-flush -", "backend-after-flush +"), current);
    }

    @Test
    void closeAfterFailedFlush_writesNothing(@TempDir Path directory) {
        var failpoints = new Failpoints();
        var backend = new BufferedBackend(
                LevelDbBackend.open(directory, Clock.system(), new SystemDisk(), Optional.empty()), failpoints);
        backend.put(Bucket.META, bytes("a"), bytes("1"));
        failpoints.arm("backend-before-flush", hit -> {
            throw new UncheckedIOException(new IOException("Input/output error"));
        });
        assertThrows(UncheckedIOException.class, () -> flush(backend));
        failpoints.arm("backend-before-flush", hit -> {});
        backend.put(Bucket.META, bytes("b"), bytes("2"));
        backend.close();

        try (var reopened = LevelDbBackend.open(directory, Clock.system(), new SystemDisk(), Optional.empty())) {
            assertNull(reopened.get(Bucket.META, bytes("a")));
            assertNull(reopened.get(Bucket.META, bytes("b")));
        }
    }

    @Test
    void hash_leavesOutWhatDiffersBetweenEqualStores() {
        // spec FM-77
        var one = new BufferedBackend(new MemoryBackend(), new Failpoints());
        var other = new BufferedBackend(new MemoryBackend(), new Failpoints());
        for (var backend : List.of(one, other)) backend.put(Bucket.LEASE, bytes("a"), bytes("1"));
        for (var name : List.of("consistent_index", "term", "storageVersion")) {
            other.put(Bucket.META, bytes(name), bytes("x"));
        }
        flush(one);
        flush(other);
        assertEquals(one.hash(), other.hash());
        other.put(Bucket.META, bytes("confState"), bytes("{}"));
        flush(other);
        assertTrue(one.hash() != other.hash());
    }

    private static void flush(BufferedBackend backend) {
        var flush = backend.beginFlush(() -> true);
        if (flush != null) flush.run();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
