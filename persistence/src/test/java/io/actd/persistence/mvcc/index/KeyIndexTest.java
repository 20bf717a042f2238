package io.actd.persistence.mvcc.index;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.testkit.TestSize;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the index with a sorted map for each revision. */
class KeyIndexTest {
    private static final int REVISIONS = TestSize.of(3_000, 6_000);
    private static final int KEPT = 500;
    private static final ByteString VALUE = ByteString.copyFromUtf8("value");

    /** 256 MiB that share one array. */
    private static final ByteString ZEROS =
            ByteString.copyFrom(Collections.nCopies(256, ByteString.copyFrom(new byte[1 << 20])));

    private final KeyIndex index = new KeyIndex(KeyNode.Leaf.EMPTY);
    /** The create revisions of all live keys, at each recent revision. */
    private final TreeMap<Long, TreeMap<String, Long>> model = new TreeMap<>();

    private static byte[] bytes(String key) {
        return key.getBytes(StandardCharsets.US_ASCII);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void anyRangeAtAnyRevision_matchesASortedMap(long seed) {
        var random = new Random(seed);
        int names = seed == 1 ? 300 : 20_000;
        var now = new TreeMap<String, Long>();
        for (long revision = 2; revision < REVISIONS; revision++) {
            // Some keys arrive in ascending order, like those of a queue, and some in descending order.
            var key =
                    switch (random.nextInt(4)) {
                        case 0 -> "q" + (1_000_000 + revision);
                        case 1 -> "c" + (1_000_000 - revision);
                        default -> "k" + random.nextInt(names);
                    };
            if (random.nextInt(3) == 0 && !now.isEmpty()) {
                var victim = now.ceilingKey(key) == null ? now.firstKey() : now.ceilingKey(key);
                index.delete(bytes(victim), revision, 0);
                now.remove(victim);
            } else {
                index.put(ByteString.copyFromUtf8(key), revision, 0, VALUE, 0);
                now.putIfAbsent(key, revision);
            }
            model.put(revision, new TreeMap<>(now));
            if (model.size() > KEPT) model.pollFirstEntry();
            if (revision % 1_000 == 0) compact(model.firstKey());
            if (revision % 20 == 0) compare(random, names);
        }
    }

    private void compact(long revision) {
        while (index.compactNextLeaf(revision)) {}
    }

    private void compare(Random random, int names) {
        long revision = model.firstKey() + random.nextInt(model.size());
        var from = random.nextInt(4) == 0 ? "c" : "k" + random.nextInt(names);
        var to = random.nextBoolean() ? "k" + random.nextInt(names) : "q" + (1_000_000 + random.nextInt(REVISIONS));
        var range = KeyRange.of(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(to));
        var slice = index.slice(range);
        var expected = from.compareTo(to) < 0 ? model.get(revision).subMap(from, to) : new TreeMap<String, Long>();

        assertEquals(expected.size(), slice.count(revision));
        assertEquals(List.copyOf(expected.keySet()), live(slice.ascending(), revision));
        var descending = live(slice.descending(), revision);
        Collections.reverse(descending);
        assertEquals(List.copyOf(expected.keySet()), descending);

        var now = from.compareTo(to) < 0 ? model.lastEntry().getValue().subMap(from, to) : new TreeMap<String, Long>();
        var byCreation = now.entrySet().stream()
                .collect(Collectors.toMap(e -> e.getValue(), e -> e.getKey(), (a, b) -> a, TreeMap::new));
        assertArrayEquals(
                byCreation.isEmpty() ? null : bytes(byCreation.firstEntry().getValue()), slice.firstCreatedKey());
        var before = byCreation.lowerEntry(revision);
        assertArrayEquals(before == null ? null : bytes(before.getValue()), slice.lastCreatedKey(revision));
    }

    private static List<String> live(KeySlice.Cursor keys, long revision) {
        var live = new ArrayList<String>();
        while (keys.next()) {
            if (keys.history().isLiveAt(revision)) live.add(new String(keys.key(), StandardCharsets.US_ASCII));
        }
        return live;
    }

    /**
     * Keys are prefixes of each other, have bytes above 127, and lie on both sides of the longest length that is
     * packed.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, LeafEntries.MAX_PACKED_KEY_BYTES - 6, 5_000})
    void packing_keepsEveryKeyAndNumber(int sharedBytes) {
        var random = new Random(sharedBytes);
        var puts = new TreeMap<byte[], List<Number>>(Arrays::compareUnsigned);
        for (long revision = 1L << 40; revision < (1L << 40) + TestSize.of(5_000, 20_000); revision++) {
            int shared = random.nextInt(20) == 0 ? 0 : sharedBytes;
            var key = new byte[shared + 1 + random.nextInt(9)];
            for (int i = shared; i < key.length; i++) key[i] = (byte) (random.nextInt(3) - 1);
            if (random.nextInt(3) == 0 && puts.remove(key) != null) {
                index.delete(key, revision, 0);
            } else {
                int sub = random.nextInt(1 << 20);
                var value = ZEROS.substring(0, random.nextInt(1 << 28));
                long lease = random.nextBoolean() ? 0 : random.nextLong();
                var kv = index.put(ByteString.copyFrom(key), revision, sub, value, lease);
                puts.put(
                        key,
                        List.of(revision, sub, kv.getSerializedSize(), kv.getCreateRevision(), kv.getVersion(), lease));
            }
            if (!puts.containsKey(key) || random.nextBoolean()) compact(revision + 1);
        }
        var all = index.all().ascending();
        puts.forEach((key, numbers) -> {
            assertTrue(all.next());
            assertArrayEquals(key, all.key());
            assertEquals(numbers, newest(index.get(key)));
        });
        assertFalse(all.next());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 500, 200_000})
    @Tag("slow")
    void loadedIndex_equalsTheWrittenOneAndAcceptsMoreKeys(int names) {
        var random = new Random(names);
        var builder = new IndexBuilder(200_000);
        long end = TestSize.of(30_000, 100_000);
        for (long revision = 2; revision < end; revision++) {
            var key = bytes(
                    random.nextInt(5) == 0
                            ? "q".repeat(revision % 999 == 0 ? 20_000 : 1) + revision
                            : "k" + random.nextInt(names));
            var existing = index.get(key);
            if (existing != null && existing.isLive() && random.nextBoolean()) index.delete(key, revision, 3);
            else index.put(ByteString.copyFrom(key), revision, 3, ZEROS.substring(0, random.nextInt(1000)), 0);
            var now = index.get(key);
            builder.add(new KeyChange(
                    key,
                    revision,
                    3,
                    now.recordBytes(now.size() - 1),
                    now.liveBytes,
                    now.createRevision,
                    now.version,
                    0));
        }
        var loaded = builder.build();
        for (int i = 0; i < 2000; i++) {
            for (var either : List.of(index, loaded)) {
                either.put(ByteString.copyFromUtf8((i % 2 == 0 ? "a" : "k") + i * 97), end, i, VALUE, 0);
            }
        }
        for (var all = index.all().ascending(); all.next(); ) {
            assertEquals(newest(all.history()), newest(loaded.get(all.key())));
            assertEquals(all.history().size(), loaded.get(all.key()).size());
        }
        for (long revision = 0; revision <= end; revision += end / 4) {
            assertEquals(
                    live(index.all().ascending(), revision), live(loaded.all().ascending(), revision));
            assertEquals(index.all().count(revision), loaded.all().count(revision));
        }
    }

    private static List<Number> newest(KeyHistory history) {
        int at = history.size() - 1;
        return List.of(
                history.main(at),
                history.sub(at),
                history.recordBytes(at),
                history.createRevision,
                history.version,
                history.lease);
    }

    @Test
    void cursorDuringPutsAndDeletes_visitsEveryKeyOfItsRevisionOnce() {
        for (int i = 0; i < 1_000; i++) index.put(ByteString.copyFromUtf8("k" + i), i + 2, 0, VALUE, 0);
        var visited = new TreeMap<String, Integer>();
        int sub = 0;
        for (var keys = index.all().ascending(); keys.next(); ) {
            if (!keys.history().isLiveAt(1_500)) continue;
            visited.merge(new String(keys.key(), StandardCharsets.US_ASCII), 1, Integer::sum);
            index.delete(keys.key(), 2_000, sub++);
            index.put(ByteString.copyFromUtf8("k" + sub * 7 % 1_000 + "-" + sub), 2_000, sub++, VALUE, 0);
        }
        assertEquals(Collections.nCopies(1_000, 1), List.copyOf(visited.values()));
    }

    @Test
    void deletingEveryKey_needsNoMoreMemoryAndCompactionFreesAll() {
        long empty = index.heapBytes();
        for (int i = 0; i < 50_000; i++) index.put(ByteString.copyFromUtf8("k" + i), i + 2, 0, VALUE, 0);
        long full = index.heapBytes();
        for (int i = 0; i < 50_000; i++) {
            index.delete(bytes("k" + i), 60_000, i);
            assertTrue(index.heapBytes() <= full);
        }
        compact(60_000);
        assertEquals(empty, index.heapBytes());
    }

    @Test
    void longHistoryAfterCompactions_keepsEveryUncompactedRevision() {
        long compacted = 2;
        for (long revision = 2; revision < 14_000; revision++) {
            index.put(ByteString.copyFromUtf8("k"), revision, (int) revision % 7, VALUE, 0);
            if (revision % 1_500 != 0) continue;
            compacted += revision == 9_000 ? 5_400 : 700;
            compact(compacted);
            var history = index.get(bytes("k"));
            assertEquals(revision - compacted + 1, history.size());
            for (long main = compacted; main <= revision; main++) {
                assertEquals(main, history.main(history.find(main)));
                assertEquals(main % 7, history.sub(history.find(main)));
            }
        }
    }
}
