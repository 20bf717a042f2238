package io.actd.persistence.wal;

import static io.actd.persistence.wal.WalFixture.DIRECTORY;
import static io.actd.persistence.wal.WalFixture.SMALL;
import static io.actd.persistence.wal.WalFixture.batch;
import static io.actd.persistence.wal.WalFixture.entries;
import static io.actd.persistence.wal.WalFixture.entry;
import static io.actd.persistence.wal.WalFixture.snapshot;
import static io.actd.persistence.wal.WalFixture.texts;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A torn tail is truncated, and all other corruption is reported with its location (scenarios D12, D15). */
class WalCorruptionTest {
    private final WalFixture fixture = new WalFixture();
    private final Path first = fixture.segment(0, 0);

    @Test
    void fileTruncatedAnywhere_recoversAllCompleteRecords() throws IOException { // spec FM-33, 1 and 2
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 12; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, i * 9)));
        }
        var whole = fixture.content(first);
        int end = endOf(whole);
        int head = 0x50;
        int lastCount = 0;
        for (int length = head; length <= end; length++) {
            fixture.overwrite(first, 0, whole);
            fixture.truncate(first, length);
            var found = fixture.reopened(SMALL).entries();
            assertEquals(texts(growing(found.size(), 9)), texts(found));
            assertTrue(found.size() == lastCount || found.size() == lastCount + 1);
            lastCount = found.size();
        }
        assertEquals(12, lastCount);
        for (int length = 0; length < head; length++) {
            fixture.overwrite(first, 0, whole);
            fixture.truncate(first, length);
            assertThrows(CorruptWalException.class, () -> fixture.open(SMALL));
        }
    }

    @Test
    void lostSector_isRepairedWithACopyKept() throws IOException { // spec FM-33, FM-34
        var log = List.of(entry(1, 1, 300), entry(1, 2, 3000), entry(1, 3, 20));
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 0), log));
        }
        fixture.overwrite(first, 1024, new byte[512]);
        var corrupted = fixture.content(first);
        var recovery = fixture.reopened(SMALL);
        assertEquals(texts(log.subList(0, 1)), texts(recovery.entries()));
        assertEquals(HardState.ZERO, recovery.hardState(), "everything behind is gone too");
        assertArrayEquals(corrupted, fixture.content(Path.of(first + ".broken")));
        assertEquals(SMALL.segmentBytes(), fixture.content(first).length);
        assertEquals(0, endOf(Arrays.copyOfRange(fixture.content(first), 512, 8192)), "zeroed behind");
    }

    @ParameterizedTest
    @ValueSource(ints = {24, 46, 110, 700})
    void lostSectorBeforeLaterBatches_isNotFromACrash(int payloadBytes) throws IOException {
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; endOf(fixture.content(first)) < 7000; i++) {
                wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, payloadBytes)));
            }
        }
        var whole = fixture.content(first);
        for (int sector = 512; sector < 4096; sector += 512) {
            fixture.overwrite(first, 0, whole);
            fixture.overwrite(first, sector, new byte[512]);
            var before = fixture.content(first);
            assertThrows(CorruptWalException.class, () -> fixture.open(SMALL));
            assertArrayEquals(before, fixture.content(first), "nothing is changed");
        }
    }

    @Test
    void unreadableSegment_isCorruption() {
        fixture.create(SMALL).close();
        fixture.disk.onEveryOperation((operation, path) -> {
            if (operation == SimulatedDisk.Operation.READ) throw new IOException("Input/output error");
        });
        assertOpenFailsWith("Input/output error");
    }

    @Test
    void zerosAcrossSectors_areNotFromACrash() throws IOException { // spec FM-33, checked with etcd
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 0), entry(1, 1, 3000), entry(1, 2, 20)));
        }
        fixture.overwrite(first, 1000, new byte[512]);
        var before = fixture.content(first);
        var failure = assertThrows(CorruptWalException.class, () -> fixture.open(SMALL));
        assertEquals("WAL corrupt: " + first + " at byte " + 0x50 + ": checksum mismatch", failure.getMessage());
        assertArrayEquals(before, fixture.content(first), "nothing is changed");
    }

    @Test
    @Tag("slow")
    void anyFlippedBit_isFoundOrHarmless() throws IOException { // scenario D15
        var small = new WalOptions(1024, 5, WalMetrics.NONE, Runnable::run);
        var zeros = new Entry(1, 2, Entry.Type.NORMAL, Payload.of(new byte[700])); // holds a whole zero sector
        var conf = new Entry(1, 3, Entry.Type.CONF_CHANGE, Payload.of(new byte[] {8, 0, 16, 0}));
        try (var wal = fixture.create(small)) {
            wal.append(batch(new HardState(1, 7, 0), entry(1, 1, "first"), zeros, conf, entry(1, 4, 43)));
            wal.append(batch(new HardState(1, 7, 3), entries(1, 5, 9, 43)));
            wal.append(snapshot(2, 1));
            wal.append(batch(new HardState(2, 7, 4), new Entry(2, 10, Entry.Type.NORMAL, Payload.EMPTY)));
            wal.append(new WalBatch(List.of(), new HardState(2, 7, 5), null, false));
            wal.append(batch(null, new Entry(2, 11, Entry.Type.NORMAL, Payload.of(new byte[600])), entry(2, 12, 3)));
        }
        var expected = Wal.read(fixture.disk, DIRECTORY);
        assertEquals(10, expected.entries().size());
        int step = TestSize.of(3, 1); // both flip bits in every byte
        int found = 0;
        for (var path : fixture.wals()) {
            int end = Math.min(endOf(fixture.content(path)) + 64, fixture.content(path).length);
            for (int bit = 0; bit < end * 8; bit += step) {
                fixture.disk.flipBit(path, bit / 8, bit % 8);
                try {
                    var read = Wal.read(fixture.disk, DIRECTORY);
                    assertEquals(texts(expected.entries()), texts(read.entries()), path + " bit " + bit);
                    assertEquals(expected.hardState(), read.hardState(), path + " bit " + bit);
                    assertEquals(expected.snapshot(), read.snapshot(), path + " bit " + bit);
                } catch (CorruptWalException e) {
                    found++;
                }
                fixture.disk.flipBit(path, bit / 8, bit % 8);
            }
        }
        assertTrue(found > 10_000 / step, "found " + found);
    }

    @Test
    void readMetadata_ignoresCorruptionAfterTheHeader() throws IOException {
        WalMetadata owner;
        try (var wal = fixture.create(SMALL)) {
            owner = wal.recovered().metadata();
            for (int i = 1; i <= 25; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
        }
        fixture.overwrite(first, 1024, new byte[512]);
        assertEquals(owner, Wal.readMetadata(fixture.disk, DIRECTORY));
        assertThrows(CorruptWalException.class, () -> fixture.open(SMALL));
        fixture.truncate(first, 0x18);
        assertThrows(CorruptWalException.class, () -> Wal.readMetadata(fixture.disk, DIRECTORY), "the head is cut off");
    }

    @Test
    void corruptionInAnEarlierSegment_isNeverRepaired() throws IOException { // spec FM-33
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 25; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
        }
        fixture.overwrite(first, 1024, new byte[512]);
        assertOpenFailsWith(first + " at byte ");
    }

    @ParameterizedTest
    @CsvSource({"58, 1", "40, 2", "20, 4"})
    void segmentsBeforeTheLastSnapshot_areNotReadAtAStart(long snapshotIndex, int readSegments) throws IOException {
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 59; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
            wal.append(WalFixture.snapshot(snapshotIndex, 1));
        }
        var read = new HashSet<Path>();
        fixture.disk.onEveryOperation((operation, path) -> {
            if (operation == SimulatedDisk.Operation.READ) read.add(path);
        });
        var recovered = fixture.reopened(SMALL);
        assertEquals(snapshotIndex, recovered.snapshot().index());
        assertEquals(59 - snapshotIndex, recovered.entries().size());
        assertEquals(4, fixture.wals().size());
        assertEquals(readSegments, read.size());
    }

    @Test
    void shortenedEarlierSegment_breaksTheChain() throws IOException { // spec FM-13
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 25; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
        }
        fixture.truncate(first, 0x50);
        assertOpenFailsWith(fixture.wals().get(1) + " at byte ");
    }

    @Test
    void missingSegment_isNamed() throws IOException { // spec FM-30
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 50; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
        }
        var wals = fixture.wals();
        fixture.disk.delete(wals.get(1));
        assertOpenFailsWith(wals.get(2) + " at byte ");
    }

    @Test
    void firstSegmentMissingWithoutSnapshot_isCorruption() throws IOException { // spec FM-35
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 25; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
        }
        fixture.disk.delete(first);
        assertOpenFailsWith("no snapshot record");
    }

    @Test
    void commitIndexBeyondTheLastEntry_isCorruption() { // spec FM-35, FM-49 D
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 100), entries(1, 1, 57, 3)));
        }
        assertOpenFailsBecause("commit index 100 is beyond the last entry 57");
    }

    @Test
    void gapBetweenEntries_isCorruptionUnlessASnapshotCoversIt() throws IOException { // spec FM-31, FM-35
        raw(writer -> {
            for (var e : List.of(entry(1, 1, 3), entry(1, 5, 3))) writer.writeEntry(e);
        });
        assertOpenFailsBecause("entry 5 follows entry 1");
        raw(writer -> {
            writer.writeEntry(entry(1, 1, 3));
            writer.writeSnapshot(new SnapshotMetadata(4, 1, Membership.EMPTY));
            writer.writeEntry(entry(1, 5, 3));
            writer.writeHardState(new HardState(1, 7, 4));
        });
        assertEquals(
                texts(List.of(entry(1, 5, 3))), texts(fixture.reopened(SMALL).entries()));
    }

    @Test
    void conflictingMetadata_isCorruption() throws IOException { // spec FM-35
        raw(writer -> writer.writeMetadata(new WalMetadata(1, 2)));
        assertOpenFailsBecause("metadata differ from those before");
    }

    @Test
    void snapshotWithConflictingTerm_isCorruption() throws IOException { // spec FM-31, FM-35
        raw(writer -> {
            writer.writeEntry(entry(1, 1, 3));
            writer.writeHardState(new HardState(1, 7, 1));
            writer.writeSnapshot(new SnapshotMetadata(1, 1, Membership.EMPTY));
            writer.writeSnapshot(new SnapshotMetadata(1, 2, Membership.EMPTY));
        });
        assertOpenFailsBecause("snapshot at index 1 has another term than before");
    }

    @Test
    void leftovers_areSkipped() throws IOException { // spec FM-7, FM-25
        fixture.create(SMALL).close();
        for (var name : List.of("0.tmp", "1.tmp", ".touch", "x.wal.broken")) {
            fixture.overwrite(DIRECTORY.resolve(name), 0, new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
        }
        try (var wal = fixture.open(SMALL)) {
            for (int i = 1; i <= 50; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
        }
        assertEquals(50, fixture.reopened(SMALL).entries().size());
    }

    @Test
    void bytesAfterAZeroWord_areIgnoredAndZeroed() throws IOException { // spec FM-10, FM-32
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 0), entry(1, 1, 30)));
        }
        fixture.overwrite(first, 1024, new byte[] {9, 9, 9});
        try (var wal = fixture.open(SMALL)) {
            wal.append(batch(null, entry(1, 2, 30)));
        }
        assertTrue(endOf(fixture.content(first)) < 512);
        assertEquals(2, fixture.reopened(SMALL).entries().size());
    }

    @Test
    void zeroedLengthWordAtTheEndOfASector_isATearOnlyInTheLastBatch() throws IOException { // spec FM-10, scenario D12
        int inSector = 512 - RecordFrame.WORD_BYTES;
        long[] at = {0, 0};
        for (int batches = 1; batches <= 2; batches++) {
            int count = batches;
            raw(writer -> {
                int index = 0;
                while (writer.positionBytes() % 512 != inSector) writer.writeEntry(entry(1, ++index, 8 + index % 2));
                at[0] = writer.positionBytes();
                for (int i = 0; i < count; i++) {
                    writer.writeEntry(entry(1, ++index, 46)); // 64 bytes, without padding
                    if (i == 0) at[1] = writer.positionBytes();
                    writer.writeHardState(new HardState(1, 7, 1));
                }
            });
            assertEquals(at[0] + 8 + 64, at[1]);
            fixture.overwrite(first, at[0], new byte[8]);
            if (batches == 1) {
                assertEquals(
                        entry(1, 1, 9).id(),
                        fixture.reopened(SMALL).entries().getFirst().id());
                assertTrue(fixture.disk.exists(Path.of(first + ".broken")));
            } else {
                assertOpenFailsWith(" at byte " + at[0] + ": ");
            }
        }
    }

    private void assertOpenFailsWith(String text) {
        var failure = assertThrows(CorruptWalException.class, () -> fixture.open(SMALL));
        assertTrue(String.valueOf(failure.getMessage()).contains(text), failure.toString());
    }

    private void assertOpenFailsBecause(String reason) {
        var failure = assertThrows(CorruptWalException.class, () -> fixture.open(SMALL));
        assertTrue(String.valueOf(failure.getMessage()).endsWith(": " + reason), failure.toString());
    }

    private interface Records {
        void writeTo(SegmentWriter writer) throws IOException;
    }

    /** Writes a WAL of one segment with these records after its header. */
    private void raw(Records records) throws IOException {
        fixture.disk.delete(DIRECTORY);
        fixture.disk.createDirectories(DIRECTORY);
        try (var file = fixture.disk.open(first)) {
            var writer = new SegmentWriter(file, 0, 0);
            writer.writeCrc();
            writer.writeMetadata(WalFixture.METADATA);
            writer.writeSnapshot(SnapshotMetadata.NONE);
            records.writeTo(writer);
            writer.flush();
            file.sync();
        }
    }

    private static List<Entry> growing(long to, int bytesPerIndex) {
        return LongStream.rangeClosed(1, to)
                .mapToObj(i -> entry(1, i, (int) i * bytesPerIndex))
                .toList();
    }

    private static int endOf(byte[] content) {
        int end = content.length;
        while (end > 0 && content[end - 1] == 0) end--;
        return end;
    }
}
