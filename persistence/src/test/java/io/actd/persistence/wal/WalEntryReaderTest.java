package io.actd.persistence.wal;

import static io.actd.persistence.wal.WalFixture.SMALL;
import static io.actd.persistence.wal.WalFixture.batch;
import static io.actd.persistence.wal.WalFixture.entries;
import static io.actd.persistence.wal.WalFixture.entry;
import static io.actd.persistence.wal.WalFixture.snapshot;
import static io.actd.persistence.wal.WalFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.HardState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WalEntryReaderTest {
    private static final int ALL = Integer.MAX_VALUE;

    private final WalFixture fixture = new WalFixture();

    private static HardState committed(long term, long index) {
        return new HardState(term, 7, index);
    }

    @Test
    void boundedReads_returnAllEntriesAcrossSegments() throws IOException {
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 100; i++) wal.append(batch(committed(1, i - 1), entry(1, i, 500)));
            assertTrue(fixture.wals().size() > 5);
            var log = new WalEntryReader(wal);
            var read = new ArrayList<Entry>();
            while (read.size() < 90) {
                long from = read.size() + 1;
                var found = log.read(from, 90, 2000);
                assertEquals(read.isEmpty() ? EntryId.ZERO : read.getLast().id(), found.previous());
                assertTrue(found.entries().size() <= 3 && !found.entries().isEmpty());
                read.addAll(found.entries());
            }
            assertEquals(texts(entries(1, 1, 90, 500)), texts(read));
        }
    }

    @Test
    void entryLargerThanTheLimit_isStillReturned() throws IOException {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(committed(1, 0), entries(1, 1, 3, 5000)));
            assertEquals(1, new WalEntryReader(wal).read(2, 3, 10).entries().size());
        }
    }

    @Test
    void replacedEntries_areNeverRead() throws IOException {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(committed(1, 2), entries(1, 1, 6, 10)));
            wal.append(batch(committed(2, 2), entries(2, 4, 5, 10)));
            wal.append(batch(committed(2, 5), entries(2, 6, 6, 10)));
            var found = new WalEntryReader(wal).read(3, 5, 100); // fits two of them
            assertEquals(texts(List.of(entry(1, 3, 10))), texts(found.entries().subList(0, 1)));
            assertTrue(found.entries().stream().allMatch(e -> e.term() == (e.index() < 4 ? 1 : 2)));
            assertEquals(
                    new EntryId(2, 4), new WalEntryReader(wal).read(5, 6, ALL).previous());
        }
    }

    @Test
    void snapshotInstalled_earlierEntriesAreDiscarded() throws IOException {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(committed(1, 3), entries(1, 1, 5, 3)));
            wal.append(
                    new WalBatch(List.of(), committed(2, 100), snapshot(100, 2).snapshot(), true, 1));
            wal.append(batch(null, entries(2, 101, 103, 3)));
            var log = new WalEntryReader(wal);
            assertEquals(List.of(), log.read(4, 50, ALL).entries());
            assertEquals(List.of(), log.read(100, 103, ALL).entries());
            var found = log.read(101, 103, ALL);
            assertEquals(new EntryId(2, 100), found.previous());
            assertEquals(texts(entries(2, 101, 103, 3)), texts(found.entries()));
        }
    }

    @Test
    void snapshot_releasesSegmentsExceptThosePeersNeed() throws IOException {
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 100; i++) wal.append(batch(committed(1, i), entry(1, i, 500)));
            var log = new WalEntryReader(wal);
            wal.append(new WalBatch(List.of(), null, snapshot(90, 1).snapshot(), true, 50));
            assertEquals(41, log.read(50, 90, ALL).entries().size());
            assertEquals(List.of(), log.read(20, 90, ALL).entries());
            wal.append(snapshot(100, 1));
            assertEquals(List.of(), log.read(50, 90, ALL).entries());
        }
    }

    /** With leader changes and overwritten suffixes, committed entries are read as they were last written. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void randomHistory_matchesTheModel(int seed) throws IOException {
        var random = new Random(seed);
        try (var wal = fixture.create(SMALL)) {
            var log = new WalEntryReader(wal);
            var model = new ArrayList<Entry>();
            long commit = 0;
            for (int term = 1; term <= 60; term++) {
                while (model.size() > commit && random.nextBoolean()) model.removeLast();
                for (int n = random.nextInt(8); n > 0; n--) {
                    var added = entries(
                            term, model.size() + 1, model.size() + 1 + random.nextInt(4), 20 + random.nextInt(600));
                    model.addAll(added);
                    if (random.nextBoolean()) commit += random.nextInt((int) (model.size() - commit) + 1);
                    wal.append(batch(committed(term, commit), added));
                }
                for (int n = 0; n < 5 && commit > 0; n++) {
                    int from = 1 + random.nextInt((int) commit);
                    int to = from + random.nextInt((int) commit - from + 1);
                    var found = log.read(from, to, 1 + random.nextInt(3000));
                    int end = from - 1 + found.entries().size();
                    assertTrue(end >= from && end <= to);
                    assertEquals(texts(model.subList(from - 1, end)), texts(found.entries()));
                    assertEquals(from == 1 ? EntryId.ZERO : model.get(from - 2).id(), found.previous());
                }
            }
        }
    }

    @Test
    void retentionForPeers_growsWithTheSnapshotUpToAQuarterOfTheFreeSpace() {
        assertEquals(2L << 30, SegmentList.retainableBytes(1 << 20, 100L << 30));
        assertEquals(20L << 30, SegmentList.retainableBytes(20L << 30, 100L << 30));
        assertEquals(10L << 30, SegmentList.retainableBytes(20L << 30, 40L << 30));
    }

    @Test
    void segmentsRetained_theLastOnesStayReadableAfterASnapshot() throws IOException {
        try (var wal = fixture.create(new WalOptions(SMALL.segmentBytes(), 5, WalMetrics.NONE, Runnable::run))) {
            wal.retainSegments();
            for (int i = 1; i <= 100; i++) wal.append(batch(committed(1, i), entry(1, i, 500)));
            wal.append(snapshot(100, 1));
            assertEquals(5, fixture.wals().size());
            assertEquals(
                    21, new WalEntryReader(wal).read(80, 100, ALL).entries().size());
        }
    }
}
