package io.actd.persistence.mvcc.checkpoint;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.Scrub;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.mvcc.RangeResult;
import io.actd.persistence.mvcc.RecoverableStore;
import io.actd.persistence.mvcc.RecoverableStore.Command;
import io.actd.persistence.mvcc.StoreFiles;
import io.actd.persistence.mvcc.StoreModel.Op;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a start and a compaction read, and what happens to a checkpoint that cannot be trusted. */
final class IndexCheckpointTest {
    private static final int KEYS = 2000;
    private static final KeyRange ALL = KeyRange.of(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("l"));

    private final Random random = new Random(1);
    private final StoreFiles files = new StoreFiles(random, new BlobBackend.Sizes(256, 1 << 20, 20_000));
    private final RecoverableStore member = files.open();

    private static KeyRange key(int number) {
        return KeyRange.of(ByteString.copyFromUtf8("k" + number * 7919 % 10_007), ByteString.EMPTY);
    }

    private static void put(RecoverableStore member, int from, int to, int valueBytes) {
        for (int i = from; i < to; i++) {
            member.apply(new Command(List.of(new Op(key(i), ByteString.copyFrom(new byte[valueBytes]), i % 3)), 0));
        }
        member.flush();
    }

    private void fill(int valueBytes) {
        put(member, 0, KEYS, valueBytes);
        files.saveCheckpoint(member.store);
        assertEquals(member.store.revision(), member.store.checkpoint().revision());
    }

    private void compact() {
        member.apply(new Command(List.of(), member.store.revision()));
        member.compactAll();
    }

    private long blobReads(Runnable work) {
        var reads = new AtomicLong();
        files.disk.onEveryOperation((operation, path) -> {
            if (operation == Operation.READ && path.startsWith(StoreFiles.BLOBS)) reads.incrementAndGet();
        });
        work.run();
        return reads.get();
    }

    private List<Object> state() {
        var store = member.store;
        return List.of(
                RangeResult.read(store, ALL, 0, 0),
                member.hash(0),
                store.space().recordCount(),
                store.space().sizeInUseBytes());
    }

    private void assertRestarts(boolean fromCheckpoint) {
        var before = state();
        member.crash();
        assertEquals(fromCheckpoint, member.store.checkpoint().wasLoaded());
        assertEquals(before, state());
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 20_000})
    void startCompactionAndHash_readNoValues(int valueBytes) throws IOException {
        fill(valueBytes);
        assertEquals(files.disk.list(StoreFiles.BLOBS).size(), blobReads(member::crash)); // the footers
        assertEquals(0, blobReads(() -> member.hash(0)));

        put(member, 0, 100, valueBytes);
        assertEquals(0, blobReads(this::compact));
        assertEquals(KEYS, member.store.space().recordCount());
        assertRestarts(true);
    }

    @Test
    void keysDeletedAndCompactedAfterTheCheckpoint_stayDeleted() {
        fill(300);
        for (int i = 0; i < 10; i++) member.apply(new Command(List.of(new Op(key(i), null, 0)), 0));
        compact();
        assertRestarts(true);
        assertEquals(KEYS - 10, member.store.keyCount());
    }

    @Test
    void compactionByAVersionWithoutCheckpoints_makesTheStartRebuildTheIndex() throws IOException {
        fill(300);
        var stale = files.disk.readAll(StoreFiles.CHECKPOINT);
        member.apply(new Command(List.of(new Op(key(5), null, 0)), 0));
        put(member, 6, 7, 300);
        compact();
        replaceCheckpoint(stale);
        assertRestarts(false);
    }

    @ParameterizedTest
    @ValueSource(ints = {KEYS, KEYS + 1})
    void checkpointOfAnotherHistory_isIgnored(int otherKeys) throws IOException {
        fill(300);
        var otherFiles = new StoreFiles(random, new BlobBackend.Sizes(256, 1 << 20, 20_000));
        var other = otherFiles.open();
        put(other, 0, otherKeys, 301);
        otherFiles.saveCheckpoint(other.store);
        replaceCheckpoint(otherFiles.disk.readAll(StoreFiles.CHECKPOINT));
        assertRestarts(false);
    }

    private void replaceCheckpoint(byte[] content) throws IOException {
        try (var file = files.disk.open(StoreFiles.CHECKPOINT)) {
            file.truncate(0);
            file.write(ByteBuffer.wrap(content), 0);
            file.sync();
        }
    }

    @Test
    void flippedBit_costsOnlyTheSegmentsFromThereOn() throws IOException {
        fill(300);
        long firstSegmentBytes = files.disk.readAll(StoreFiles.CHECKPOINT).length;
        put(member, 0, 100, 300);
        files.saveCheckpoint(member.store);
        files.disk.flipBit(StoreFiles.CHECKPOINT, firstSegmentBytes + 100, 1);
        assertRestarts(true);
        assertEquals(KEYS + 1, member.store.checkpoint().revision());

        files.disk.flipBit(StoreFiles.CHECKPOINT, 1, 6);
        assertRestarts(false);
        files.saveCheckpoint(member.store);
        assertRestarts(true);
    }

    @Test
    void keysWrittenAfterTheFlush_areSavedAsOfTheFlush() {
        put(member, 0, KEYS, 300);
        var flushed = state();
        int logged = member.log.size();
        for (int i = 0; i < 100; i++) {
            member.apply(new Command(List.of(new Op(key(i), i % 2 == 0 ? null : ByteString.EMPTY, 7)), 0));
        }
        files.saveCheckpoint(member.store);

        member.log.subList(logged, member.log.size()).clear();
        member.crash();
        assertTrue(member.store.checkpoint().wasLoaded());
        assertEquals(flushed, state());
        assertEquals(1L, member.leasedKeys.get(key(1).key()));
        put(member, 1, 2, 300);
        assertEquals(2, member.store.get(key(1).key()).getVersion());
    }

    @Test
    void keysWrittenAndFlushedDuringACheckpoint_areNotRead() {
        put(member, 0, KEYS, 300);
        long revision = member.store.revision();
        // The first step ends early, because it has to read the records that these unflushed writes have replaced.
        for (int i = 0; i < KEYS; i++) {
            member.apply(new Command(List.of(new Op(key(i), i % 2 == 0 ? null : ByteString.EMPTY, 7)), 0));
        }
        member.store.checkpoint().step();
        assertEquals(-1, member.store.checkpoint().revision());
        member.flush();

        assertEquals(0, blobReads(member.store.checkpoint()::step));
        assertEquals(revision, member.store.checkpoint().revision());
        assertRestarts(true);
        assertEquals(7L, member.leasedKeys.get(key(1).key()));
        assertEquals(KEYS / 2, member.leasedKeys.size());
    }

    @Test
    @Tag("slow")
    void diskFailsAtAnyOperationOfACheckpoint_compactionFinishesAndTheStoreRestarts() {
        fill(300);
        for (int round = 0; round < 40; round++) {
            put(member, 0, round % 2 == 0 ? 50 : 1100, 300);
            var left = new AtomicInteger(round / 2);
            files.disk.onEveryOperation((operation, path) -> {
                if (path.startsWith(StoreFiles.CHECKPOINT.getParent()) && left.decrementAndGet() < 0) {
                    throw new IOException("injected");
                }
            });
            compact();
            files.disk.onEveryOperation((operation, path) -> {});
            var before = state();
            member.crash();
            assertEquals(before, state());
            files.saveCheckpoint(member.store);
        }
    }

    @Test
    void manyCheckpointsOfTheSameKeys_keepTheFileSmall() throws IOException {
        fill(300);
        long firstBytes = files.disk.readAll(StoreFiles.CHECKPOINT).length;
        for (int round = 0; round < 50; round++) {
            put(member, 0, 200, 300);
            compact();
            assertTrue(files.disk.readAll(StoreFiles.CHECKPOINT).length < 2.5 * firstBytes);
        }
    }

    private Path firstBlobFile() throws IOException {
        return StoreFiles.BLOBS.resolve(files.disk.list(StoreFiles.BLOBS).getFirst());
    }

    private Scrub newScrub() {
        var stored = member.store.backend().stored();
        return new Scrub(stored, stored.checkpointTarget(), files.disk);
    }

    private List<ByteString> damagedKeys() {
        return member.store
                .index()
                .keysOf(member.store.damage().records().stream()
                        .map(record -> record.key)
                        .toList());
    }

    @Test
    void damagedValue_isNeverReturnedAndIsFoundByAScrub() throws IOException {
        fill(300);
        files.disk.flipBit(firstBlobFile(), 50, 1);
        member.crash();
        assertEquals(List.of(), damagedKeys());
        for (var scrub = newScrub(); scrub.step(); ) {}
        assertEquals(List.of(key(0).key()), damagedKeys());
        assertThrows(DamagedRecordException.class, () -> member.store.get(key(0).key()));
    }

    @Test
    void restartDuringAScrub_continuesNearItsPosition() {
        put(member, 0, 40, 1 << 19);
        var interrupted = newScrub();
        for (int i = 0; i < 17; i++) assertTrue(interrupted.step());
        Runnable pass = () -> {
            for (var scrub = newScrub(); scrub.step(); ) {}
        };
        long resumed = blobReads(pass);
        assertEquals(5 * resumed, blobReads(pass));
    }

    @Test
    void bitFlippedInAKeyThatNoCheckpointHas_costsOnlyThatRecord() throws IOException {
        put(member, 0, 3, 300);
        files.disk.flipBit(firstBlobFile(), 2, 1);
        member.crash();
        assertEquals(List.of(key(0).key()), damagedKeys());
        assertThrows(DamagedRecordException.class, () -> member.store.get(key(0).key()));
        assertEquals(300, member.store.get(key(1).key()).getValue().size());
    }

    @Test
    void smallStoreLosesItsBlobFile_loadsAndNamesTheKeys() throws IOException {
        put(member, 0, 2, 300);
        files.saveCheckpoint(member.store);
        files.disk.delete(firstBlobFile());
        files.disk.syncDirectory(StoreFiles.BLOBS);
        member.crash();
        newScrub().step();
        assertEquals(List.of(key(0).key(), key(1).key()), damagedKeys());
    }

    @Test
    void bumpedRevision_keyIsKnownAsUnchangedOnlyFromThere() { // spec W-39
        put(member, 0, 1, 10);
        bumpRevision(true);
        long bumped = member.store.revision();
        assertFalse(member.store.isUnchanged(key(0).key(), bumped - 1, bumped));
        assertTrue(member.store.isUnchanged(key(0).key(), bumped, bumped));
    }

    @Test
    void revisionJumpsTwice_countsAndHashesSurviveRestartsAndCompactions() {
        put(member, 0, 1, 10);
        bumpRevision(true);
        member.compactAll();
        long bumped = member.store.revision();
        long hash = member.hash(bumped);
        member.store.jumpTo(1L << 40);
        member.store.jumpTo(1L << 41);
        fill(300);
        assertRestarts(true);
        assertEquals(hash, member.hash(bumped));

        member.store.jumpTo(1L << 42);
        member.flush();
        assertRestarts(true);
        assertEquals(1L << 42, member.store.revision());

        member.store.compact((1L << 40) + 1);
        assertEquals(1L << 41, member.store.compactedRevision());
        hash = member.hash(0);
        member.compactAll();
        assertEquals(hash, member.hash(0));
        assertRestarts(true);
        compact();
        assertEquals(KEYS + 1, member.store.space().recordCount());
    }

    private void bumpRevision(boolean retained) {
        long revision = member.store.revision() + 1000;
        var batch = new WriteBatch();
        RevisionRecords.bumpRevision(revision, batch::put);
        if (retained) RevisionRecords.retainPlaceholder(RevisionKeys.put(revision, 0), batch::put);
        member.backend.writeThrough(batch);
        member.crash();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void revisionBumpedTwice_onlyARetainedPlaceholderRemains(boolean retained) {
        for (int round = 1; round <= 2; round++) {
            bumpRevision(retained);
            long hash = member.hash(0);
            member.compactAll();
            assertEquals(hash, member.hash(0));
            put(member, (round - 1) * KEYS, round * KEYS, 300);
            compact();
            assertEquals(round * KEYS + (retained ? 1 : 0), member.store.space().recordCount());
        }
        files.saveCheckpoint(member.store);
        assertRestarts(true);
    }
}
