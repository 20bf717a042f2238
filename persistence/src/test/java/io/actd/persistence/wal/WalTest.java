package io.actd.persistence.wal;

import static io.actd.persistence.wal.WalFixture.DIRECTORY;
import static io.actd.persistence.wal.WalFixture.METADATA;
import static io.actd.persistence.wal.WalFixture.SMALL;
import static io.actd.persistence.wal.WalFixture.batch;
import static io.actd.persistence.wal.WalFixture.entries;
import static io.actd.persistence.wal.WalFixture.entry;
import static io.actd.persistence.wal.WalFixture.snapshot;
import static io.actd.persistence.wal.WalFixture.texts;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.testkit.SimulatedDisk.Operation;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log returns the records that were appended, and deletes segments that are no longer needed. */
class WalTest {
    private final WalFixture fixture = new WalFixture();

    @Test
    void newLog_isEmptyAndHasItsMetadata() {
        assertFalse(Wal.exists(fixture.disk, DIRECTORY));
        fixture.create(SMALL).close();
        assertTrue(Wal.exists(fixture.disk, DIRECTORY));
        assertEquals(
                new WalRecovery(METADATA, HardState.ZERO, SnapshotMetadata.NONE, List.of()), fixture.reopened(SMALL));
        assertThrows(IllegalStateException.class, () -> fixture.create(SMALL));
    }

    /** kubernetes#65580. With two segments retained, the successor of the copy's segment has been deleted. */
    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void copyRestoredOverLaterSegments_endsWhereTheCopyEnds(int maxWals) throws IOException {
        byte[] copy;
        try (var wal = fixture.create(new WalOptions(SMALL.segmentBytes(), maxWals, WalMetrics.NONE, Runnable::run))) {
            wal.append(batch(new HardState(1, 0, 1), entry(1, 1, "copied")));
            copy = fixture.content(fixture.segment(0, 0));
            for (long i = 2; i < 9; i++) wal.append(batch(new HardState(1, 0, i), entry(1, i, 5000)));
            wal.append(snapshot(8, 1));
        }
        fixture.truncate(fixture.segment(0, 0), 0);
        fixture.overwrite(fixture.segment(0, 0), 0, copy);

        try (var wal = fixture.open(SMALL)) {
            assertEquals(1, wal.recovered().lastIndex());
            for (long i = 2; i < 5; i++) wal.append(batch(new HardState(2, 0, i), entry(2, i, 9000)));
        }
        var log = fixture.reopened(SMALL);
        assertEquals(List.of(4L, 1L, 2L), List.of(log.lastIndex(), log.termAt(1), log.termAt(2)));
    }

    @Test
    void crashDuringCreate_leavesACompleteLogOrNone() throws IOException { // spec FM-26
        var initial = batch(new HardState(1, 0, 2), entry(1, 1, "m1"), entry(1, 2, "m2"));
        int made = 0;
        for (int steps = 0; made < 10; steps++) {
            var its = new WalFixture();
            its.disk.createDirectories(DIRECTORY.getParent());
            var left = new int[] {steps};
            its.disk.onEveryOperation((operation, path) -> {
                if (left[0]-- == 0) throw new IOException("the process ends here");
            });
            try {
                Wal.create(its.environment, DIRECTORY, METADATA, SMALL, initial).close();
                made++;
            } catch (WalWriteException | CorruptWalException ended) {
                assertTrue(steps < 100, "it ends for ever");
            }
            its.disk.onEveryOperation((operation, path) -> {});
            if (steps % 2 == 0) its.disk.crash(new SplittableRandom(steps));
            else its.disk.closeAll();
            if (Wal.exists(its.disk, DIRECTORY)) {
                var found = its.reopened(SMALL);
                assertEquals(texts(initial.entries()), texts(found.entries()), "after step " + steps);
                assertEquals(initial.hardState(), found.hardState());
            } else {
                assertTrue(made == 0, "made durable, and gone");
                Wal.create(its.environment, DIRECTORY, METADATA, SMALL, initial).close();
            }
        }
    }

    @Test
    void appended_isReadBack() {
        var conf = new Entry(2, 3, Entry.Type.CONF_CHANGE, Payload.of(new byte[] {1, 2, 3}));
        var empty = new Entry(2, 4, Entry.Type.NORMAL, Payload.EMPTY);
        var all = List.of(entry(1, 1, "one"), entry(1, 2, ""), conf, empty);
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 0), all.subList(0, 2)));
            wal.append(batch(new HardState(2, -1, 1), all.subList(2, 4)));
        }
        var recovery = fixture.reopened(SMALL);
        assertEquals(new HardState(2, -1, 1), recovery.hardState());
        assertEquals(texts(all), texts(recovery.entries()));
        assertArrayEquals(
                new byte[] {1, 2, 3}, recovery.entries().get(2).payload().bytes());
    }

    @Test
    void laterEntry_replacesTheRestOfTheLog() { // spec FM-22
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 1), entries(1, 1, 5, 3)));
            wal.append(batch(new HardState(2, 7, 1), entry(2, 3, "new")));
        }
        assertEquals(
                texts(List.of(entry(1, 1, 3), entry(1, 2, 3), entry(2, 3, "new"))),
                texts(fixture.reopened(SMALL).entries()));
    }

    // §7: later entries are retained only if the WAL has the snapshot's last entry.
    @Test
    void receivedSnapshot_discardsAConflictingLog() {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(2, 7, 3), entries(2, 1, 9, 3)));
            wal.append(received(6, 3));
            wal.append(batch(new HardState(3, 7, 7), entries(3, 7, 8, 3)));
        }
        var recovery = fixture.reopened(SMALL);
        assertEquals(6, recovery.snapshot().index());
        assertEquals(texts(entries(3, 7, 8, 3)), texts(recovery.entries()));
    }

    // §7.
    @Test
    void receivedSnapshot_keepsEntriesAfterAMatchingEntry() {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(2, 7, 3), entries(2, 1, 9, 3)));
            wal.append(received(6, 2));
        }
        assertEquals(texts(entries(2, 7, 9, 3)), texts(fixture.reopened(SMALL).entries()));
    }

    @Test
    void receivedSnapshot_bridgesTheGapDespiteLateOldEntries() {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(2, 7, 2), entries(2, 1, 4, 3)));
            wal.append(received(20, 3));
            wal.append(batch(null, entries(3, 5, 7, 3))); // in flight when the snapshot was installed
            wal.append(batch(null, entries(3, 21, 22, 3)));
        }
        var recovery = fixture.reopened(SMALL);
        assertEquals(texts(entries(3, 21, 22, 3)), texts(recovery.entries()));
        assertEquals(3, recovery.termAt(20));
        assertEquals(3, recovery.termAt(22));
    }

    private static WalBatch received(long index, long term) {
        return new WalBatch(
                List.of(), new HardState(term, 7, index), snapshot(index, term).snapshot(), true);
    }

    @Test
    void gapInEntries_violatesAnInvariant() {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(null, entries(1, 1, 5, 3)));
            assertThrows(Invariant.ViolationError.class, () -> wal.append(batch(null, entry(1, 7, 3))));
        }
    }

    @Test
    void commitIndexAlone_isNotSynced() { // spec FM-23
        var syncs = new ArrayList<Path>();
        try (var wal = fixture.create(SMALL)) {
            fixture.disk.onEveryOperation((operation, path) -> {
                if (operation == Operation.SYNC) syncs.add(path);
            });
            wal.append(new WalBatch(List.of(), new HardState(1, 7, 3), null, false));
            assertEquals(0, syncs.size());
            wal.append(new WalBatch(List.of(), new HardState(2, 7, 3), null, true));
            assertEquals(1, syncs.size());
        }
    }

    @Test
    void fullSegment_isTruncatedAndRolledOver() throws IOException { // spec FM-25
        try (var wal = fixture.create(SMALL)) {
            for (int i = 1; i <= 25; i++) wal.append(batch(new HardState(1, 7, i - 1), entry(1, i, 500)));
        }
        assertEquals(2, fixture.segments().size());
        assertFalse(fixture.segments().stream().anyMatch(n -> n.endsWith(".tmp")), "removed at a clean stop");
        assertEquals(fixture.segment(1, 16), fixture.wals().getLast());
        int firstBytes = fixture.content(fixture.segment(0, 0)).length;
        assertTrue(firstBytes >= 8192 && firstBytes < 8192 + 600, "truncated to its last record: " + firstBytes);
        assertEquals(8192, fixture.content(fixture.segment(1, 16)).length);
        var recovery = fixture.reopened(SMALL);
        assertEquals(texts(entries(1, 1, 25, 500)), texts(recovery.entries()));
        assertEquals(new HardState(1, 7, 24), recovery.hardState());
    }

    @Test
    void entryLargerThanWhatIsLeft_isWrittenAndReadBack() { // scenario D13
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 0), entry(1, 1, 8000)));
            wal.append(batch(null, entry(1, 2, 3_000_000)));
            wal.append(batch(null, entry(1, 3, 10)));
        }
        var recovered = fixture.reopened(SMALL).entries();
        assertEquals(3, recovered.size());
        assertEquals(3_000_000, recovered.get(1).payload().bytes().length);
    }

    @Test
    void log_continuesAfterEachRestart() {
        fixture.create(SMALL).close();
        for (int i = 1; i <= 40; i++) {
            try (var wal = fixture.open(SMALL)) {
                wal.append(batch(new HardState(i, 7, i - 1), entry(i, i, 700)));
            }
        }
        assertEquals(40, fixture.reopened(SMALL).entries().size());
    }

    // §7: a member discards its log up to its snapshot.
    @Test
    void snapshot_coversEntriesAndReleasesSegments() throws IOException { // spec FM-28, FM-29
        var options = new WalOptions(SMALL.segmentBytes(), 2, WalMetrics.NONE, Runnable::run);
        try (var wal = fixture.create(options)) {
            for (int i = 1; i <= 100; i++) {
                wal.append(batch(new HardState(1, 7, i), entry(1, i, 500)));
                if (i == 60) wal.append(snapshot(50, 1));
            }
            assertEquals(fixture.segment(3, 46), fixture.wals().getFirst(), "the one entry 50 is in");
            wal.append(snapshot(100, 1));
            assertEquals(2, fixture.wals().size());
        }
        var recovery = fixture.reopened(options);
        assertEquals(100, recovery.snapshot().index());
        assertEquals(List.of(), recovery.entries());
    }

    @Test
    void oldestSegmentCannotBeDeleted_laterOnesWaitForIt() throws IOException {
        var options = new WalOptions(SMALL.segmentBytes(), 2, WalMetrics.NONE, Runnable::run);
        var oldest = fixture.segment(0, 0);
        try (var wal = fixture.create(options)) {
            fixture.disk.onEveryOperation((operation, path) -> {
                if (operation == Operation.DELETE && path.equals(oldest)) throw new IOException("Input/output error");
            });
            for (int i = 1; i <= 100; i++) {
                wal.append(batch(new HardState(1, 7, i), entry(1, i, 500)));
                if (i % 20 == 0) wal.append(snapshot(i, 1));
            }
            assertEquals(100, new WalOpener(fixture.disk, DIRECTORY).read().lastIndex());

            fixture.disk.onEveryOperation((operation, path) -> {});
            wal.append(batch(new HardState(1, 7, 101), entry(1, 101, 5)));
            wal.append(snapshot(101, 1));
            assertEquals(2, fixture.wals().size());
        }
    }

    @Test
    void snapshotBeyondTheCommitIndex_isIgnored() { // spec FM-29, scenario D17
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 2), entries(1, 1, 5, 3)));
            wal.append(snapshot(2, 1));
            wal.append(snapshot(9, 2));
        }
        var recovery = fixture.reopened(SMALL);
        assertEquals(2, recovery.snapshot().index());
        assertEquals(texts(entries(1, 3, 5, 3)), texts(recovery.entries()));
    }

    @Test
    void installedSnapshot_bridgesTheGap() {
        try (var wal = fixture.create(SMALL)) {
            wal.append(batch(new HardState(1, 7, 3), entries(1, 1, 5, 3)));
            var installed = snapshot(100, 2).snapshot();
            wal.append(new WalBatch(List.of(), new HardState(2, 7, 100), installed, true));
            wal.append(batch(null, entries(2, 101, 103, 3)));
        }
        var recovery = fixture.reopened(SMALL);
        assertEquals(100, recovery.snapshot().index());
        assertEquals(texts(entries(2, 101, 103, 3)), texts(recovery.entries()));
    }

    @Test
    void openLog_cannotBeOpenedAgain() { // spec FM-27
        try (var wal = fixture.create(SMALL)) {
            var failure = assertThrows(WalWriteException.class, () -> fixture.open(SMALL));
            assertTrue(failure.toString().contains("locked"), failure.toString());
            wal.append(batch(null, entry(1, 1, 3)));
        }
    }

    @Test
    void failedSync_rejectsFurtherAppends() throws IOException {
        var wal = fixture.create(SMALL);
        wal.append(batch(new HardState(1, 7, 0), entry(1, 1, "kept")));
        fixture.disk.onEveryOperation((operation, path) -> {
            if (operation == Operation.SYNC) throw new IOException("Input/output error");
        });
        var failure = assertThrows(WalWriteException.class, () -> wal.append(batch(null, entry(1, 2, "lost"))));
        assertTrue(failure.toString().contains(fixture.segment(0, 0) + " at byte"), failure.toString());
        fixture.disk.onEveryOperation((operation, path) -> {});
        assertThrows(IllegalStateException.class, () -> wal.append(batch(null, entry(1, 2, "again"))));
        wal.close();
        fixture.disk.crash(new SplittableRandom(1));
        assertEquals(
                texts(List.of(entry(1, 1, "kept"))),
                texts(fixture.reopened(SMALL).entries()));
    }

    @Test
    void recordsOfAFailedSync_areDurableOnceTheyWereRead() { // scenario D16
        var wal = fixture.create(SMALL);
        fixture.disk.onEveryOperation((operation, path) -> {
            if (operation == Operation.SYNC) throw new IOException("Input/output error");
        });
        assertThrows(WalWriteException.class, () -> wal.append(batch(new HardState(1, 7, 0), entry(1, 1, "read"))));
        fixture.disk.onEveryOperation((operation, path) -> {});
        wal.close(); // the process exits, but the page cache survives
        var read = texts(List.of(entry(1, 1, "read")));
        assertEquals(read, texts(fixture.reopened(SMALL).entries()));
        fixture.disk.crash(new SplittableRandom(1));
        assertEquals(read, texts(fixture.reopened(SMALL).entries()));
    }

    @Test
    void fullDisk_failsTheAppendAndKeepsWhatWasWritten() {
        var wal = fixture.create(SMALL);
        wal.append(batch(new HardState(1, 7, 0), entry(1, 1, 3)));
        fixture.disk.limitTo(20_000);
        assertThrows(WalWriteException.class, () -> {
            for (int i = 2; i < 100; i++) wal.append(batch(null, entry(1, i, 1000)));
        });
        wal.close();
        fixture.disk.limitTo(Long.MAX_VALUE);
        assertEquals(1, fixture.reopened(SMALL).entries().getFirst().index());
    }

    @Test
    void failedPreallocation_isRetriedAtRollover() {
        try (var wal = fixture.create(SMALL)) {
            fixture.disk.onEveryOperation((operation, path) -> {
                if (operation == Operation.PREALLOCATE) throw new IOException("No space left on device");
            });
            wal.append(batch(null, entry(1, 1, (int) SMALL.segmentBytes() / 2)));
            fixture.disk.onEveryOperation((operation, path) -> {});
            wal.append(batch(null, entry(1, 2, (int) SMALL.segmentBytes())));
            wal.append(batch(null, entry(1, 3, 10)));
        }
        assertEquals(3, fixture.reopened(SMALL).entries().size());
    }

    @Test
    void onlyLargeSyncs_getSparseSegments() {
        var options = new WalOptions(2 << 20, 5, WalMetrics.NONE, Runnable::run);
        var zeroed = new ArrayList<Path>();
        var wal = fixture.create(options);
        fixture.disk.onEveryOperation((operation, path) -> {
            if (operation == Operation.PREALLOCATE) zeroed.add(path);
        });
        for (int i = 1; i <= 5; i++) wal.append(batch(null, entry(1, i, 1 << 20)));
        assertEquals(3, wal.extent().segments().size());
        assertEquals(List.of(), zeroed);
        for (int i = 6; i <= 200; i++) wal.append(batch(null, entry(1, i, 10_000)));
        assertEquals(1, zeroed.size());

        fixture.disk.crash(new SplittableRandom(1));
        assertEquals(200, fixture.reopened(options).entries().size());
    }

    @Test
    void sparseSegment_getsZerosAheadOfSmallSyncsOnly() {
        var options = new WalOptions(2 << 20, 5, WalMetrics.NONE, Runnable::run);
        var wal = fixture.create(options);
        var writes = new ArrayList<Path>();
        fixture.disk.onEveryOperation((operation, path) -> {
            assertNotEquals(Operation.PREALLOCATE, operation);
            if (operation == Operation.WRITE) writes.add(path);
        });
        for (int i = 1; i <= 75; i++) wal.append(batch(null, entry(1, i, 30_000)));
        assertEquals(2, wal.extent().segments().size());
        assertEquals(75 + 2, writes.size(), "the batches, and the size and the header of the second segment");

        writes.clear();
        for (int i = 76; i <= 175; i++) wal.append(batch(null, entry(1, i, 1000)));
        assertEquals(100 + 64, writes.size(), 1, "the batches, and 256 KiB of zeros in pages");

        fixture.disk.onEveryOperation((operation, path) -> {});
        fixture.disk.crash(new SplittableRandom(1));
        assertEquals(175, fixture.reopened(options).entries().size());
    }

    @Test
    void largeSyncsWithLowDiskSpace_stillReserveTheNextSegment() {
        fixture.disk.limitTo(100 << 20);
        try (var wal = fixture.create(new WalOptions(2 << 20, 5, WalMetrics.NONE, Runnable::run))) {
            var operations = new ArrayList<Operation>();
            fixture.disk.onEveryOperation((operation, path) -> operations.add(operation));
            wal.append(batch(null, entry(1, 1, 1 << 20)));
            assertTrue(operations.contains(Operation.PREALLOCATE));
        }
    }

    @Test
    void firstSegmentIsShort_laterOnesAreNot() {
        int some = 3_000_000;
        try (var wal = fixture.create(WalOptions.DEFAULTS)) {
            for (int i = 1; i <= 2; i++) wal.append(batch(null, entry(1, i, some)));
        }
        try (var wal = Wal.open(fixture.environment, WalFixture.DIRECTORY, WalOptions.DEFAULTS)) {
            assertEquals(1, wal.extent().segments().size());
            wal.append(batch(null, entry(1, 3, some)));
            assertEquals(2, wal.extent().segments().size());
            for (int i = 4; i <= 7; i++) wal.append(batch(null, entry(1, i, some)));
            assertEquals(2, wal.extent().segments().size());
        }
        assertEquals(7, fixture.reopened(WalOptions.DEFAULTS).entries().size());
    }

    @Test
    void metrics_seeBytesAndTimes() {
        var bytes = new ArrayList<Long>();
        var syncs = new ArrayList<Long>();
        var metrics = new WalMetrics() {
            @Override
            public void walBytes(long count) {
                bytes.add(count);
            }

            @Override
            public void walFsync(long nanos) {
                syncs.add(nanos);
            }
        };
        try (var wal = fixture.create(new WalOptions(SMALL.segmentBytes(), SMALL.maxWals(), metrics, Runnable::run))) {
            wal.append(batch(null, entry(1, 1, 100)));
        }
        assertEquals(List.of(128L), bytes);
        assertEquals(1, syncs.size());
    }

    @Test
    void oldestSegmentsDeleted_keepsThoseThatARestartNeeds() throws IOException {
        try (var wal = fixture.create(new WalOptions(SMALL.segmentBytes(), 100, WalMetrics.NONE, Runnable::run))) {
            wal.retainSegments();
            for (long i = 1; i <= 12; i++) wal.append(batch(new HardState(1, 0, i), entry(1, i, 5000)));
            assertFalse(wal.deleteOldestSegment());
            wal.append(snapshot(8, 1));
            while (wal.deleteOldestSegment()) {}
            assertFalse(fixture.disk.exists(fixture.segment(0, 0)));
        }
        assertEquals(4, fixture.reopened(SMALL).entries().size());
    }

    @Test
    void closedAfterAFailure_releasesTheSpareSegment() {
        var files = new WalFixture();
        files.failpoints.arm("wal-before-cut-rename", name -> {
            throw new IllegalStateException(name);
        });
        try (var wal = files.create(WalFixture.SMALL)) {
            assertThrows(IllegalStateException.class, () -> appendSeveralSegments(wal));
        }
        files.failpoints.disarm("wal-before-cut-rename");
        try (var wal = files.open(WalFixture.SMALL)) {
            appendSeveralSegments(wal);
        }
    }

    private static void appendSeveralSegments(Wal wal) {
        for (int i = 1; i <= 30; i++) wal.append(batch(null, entry(1, i, 1000)));
    }
}
