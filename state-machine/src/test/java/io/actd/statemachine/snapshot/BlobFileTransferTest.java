package io.actd.statemachine.snapshot;

import static io.actd.statemachine.snapshot.SampleStores.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transfer of blob files yields exactly the sender's records, or no store. */
class BlobFileTransferTest {
    private static final int ALL = Integer.MAX_VALUE;
    private static final int VALUE_BYTES = 500;
    private static final int REVISIONS = 400;
    private static final Path SENDER = Path.of("/sender");
    private static final Path SNAP = Path.of("/snap");
    private static final String NAME = StoreDirectories.nameOf(42);

    private final SimulatedDisk senderDisk = new SimulatedDisk();
    private final SimulatedDisk disk = new SimulatedDisk();
    private final MemoryBackendFactory backends = new MemoryBackendFactory();
    private StoreDirectories stores = new StoreDirectories(backends, on(disk), SNAP);
    private Backend sender = fill(new MemoryBackendFactory().open(SENDER, on(senderDisk)), main -> true);
    private long maxGarbageBytes = Long.MAX_VALUE;
    private boolean sendsFiles = true;
    private IntConsumer afterChunk = chunks -> {};

    @BeforeEach
    void createDirectory() throws IOException {
        disk.createDirectories(SNAP);
    }

    private static Environment on(Disk disk) {
        return new Environment(Clock.system(), disk, new SplittableRandom(1), new Failpoints());
    }

    /** All revisions take nine files and about 100 chunks. */
    private static Backend fill(Backend store, IntPredicate revisions) {
        var batch = new WriteBatch();
        IntStream.range(0, REVISIONS)
                .filter(revisions)
                .forEach(main -> batch.put(Bucket.KEY, revision(main), value(main)));
        SampleStores.meta(batch, "consistent_index", 42);
        store.write(batch, true);
        return store;
    }

    private static byte[] revision(long main) {
        return ByteBuffer.allocate(17).putLong(main).put((byte) '_').array();
    }

    /** Every tenth value stays in the database. */
    private static byte[] value(long main) {
        var value = new byte[main % 10 == 9 ? 10 : VALUE_BYTES];
        new SplittableRandom(main).nextBytes(value);
        return value;
    }

    private static Path file(Path store, long number) {
        return store.resolve("blobs/%016x.blob".formatted(number));
    }

    private void compact(IntPredicate revisions) {
        var batch = new WriteBatch();
        IntStream.range(0, REVISIONS).filter(revisions).forEach(main -> batch.delete(Bucket.KEY, revision(main)));
        sender.write(batch, true);
    }

    /** Returns the number of chunks sent. */
    private int transfer(int maxChunks) {
        try (var encoder = SnapshotEncoder.of(sender.view(), CLUSTER, 2048);
                var restorer = stores.newRestorer(CLUSTER, encoder.metadata())) {
            for (int chunks = 1; ; chunks++) {
                var chunk = encoder.next();
                restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
                if (chunks == 1 && sendsFiles) encoder.sendBlobFiles(restorer.blobFileRequest(maxGarbageBytes));
                afterChunk.accept(chunks);
                if (chunk.last() || chunks == maxChunks) return chunks;
            }
        }
    }

    private <T> T received(Function<Backend, T> read) {
        try (var store = stores.open(NAME).backend()) {
            return read.apply(store);
        }
    }

    private long receivedFileBytes() {
        return received(store -> store.blobs().sizes().values().stream().reduce(0L, Long::sum));
    }

    /** Completes a transfer, cuts the receiver's power, and returns the number of chunks sent. */
    private int assertCopies() {
        int chunks = transfer(ALL);
        disk.crash(new SplittableRandom(1));
        backends.crash();
        assertEquals(SampleStores.records(sender), received(SampleStores::records));
        return chunks;
    }

    @Test
    void filesWithGarbage_arriveAsTheyAre() throws IOException {
        compact(main -> main < 12 || main == 20);
        assertCopies();
        assertEquals(sender.blobs().sizes(), received(store -> store.blobs().sizes()));
        assertArrayEquals(senderDisk.readAll(file(SENDER, 1)), disk.readAll(file(SNAP.resolve(NAME), 1)));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7 * VALUE_BYTES})
    void receiverHasLittleRoom_getsNoMoreGarbageThanItAllows(int allowedBytes) {
        compact(main -> main % 2 == 1);
        maxGarbageBytes = allowedBytes;
        assertCopies();
        assertEquals(REVISIONS / 2 * VALUE_BYTES + allowedBytes, receivedFileBytes());
    }

    @Test
    void defragmentationDuringTheTransfer_doesNotChangeTheSnapshot() {
        var before = SampleStores.records(sender);
        afterChunk = chunks -> {
            if (chunks != 5) return;
            compact(main -> main % 2 == 0);
            sender.collectBlobs(true, () -> {});
        };
        transfer(ALL);
        assertEquals(before, received(SampleStores::records));
        assertFalse(senderDisk.exists(file(SENDER, 5)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"flipped", "truncated", "unreadable"})
    void senderHasADamagedFile_sendsTheRepairedValues(String fault) throws IOException {
        switch (fault) {
            case "flipped" -> senderDisk.flipBit(file(SENDER, 3), 5100, 1);
            case "truncated" -> senderDisk.cutOff(file(SENDER, 3), 5100);
            default -> senderDisk.makeUnreadable(file(SENDER, 3), 5100);
        }
        assertThrows(DamagedRecordException.class, () -> transfer(ALL));
        assertFalse(received(SampleStores::isComplete));

        // The view of the next transfer still points to the damage.
        afterChunk = chunks -> {
            var copies = new WriteBatch();
            for (var record : sender.damage().records()) {
                copies.put(
                        Bucket.KEY,
                        record.key,
                        value(ByteBuffer.wrap(record.key).getLong()));
            }
            sender.repair(copies);
        };
        assertCopies();
        assertCopies();
    }

    @Test
    void interruptedTwice_sendsOnlyTheMissingBytes() throws IOException {
        transfer(90);
        transfer(2);
        disk.cutOff(file(SNAP.resolve(NAME), 2), 19_123); // inside a value
        int chunks = assertCopies();
        assertTrue(chunks < 30, () -> chunks + " chunks");
    }

    @Test
    void powerLossAtAnyTime_nextTransferSucceedsOrIsRejected() {
        for (int chunks = 1; chunks < 110; chunks += 9) {
            transfer(chunks);
            disk.crash(new SplittableRandom(chunks));
            backends.crash();
            try {
                assertCopies();
            } catch (CorruptSnapshotException e) {
                assertFalse(received(SampleStores::isComplete));
            }
            stores.deletePendingUpTo(Long.MAX_VALUE);
        }
    }

    @Test
    void senderHasCompacted_deletedRecordsDoNotSurvive() {
        transfer(ALL);
        compact(main -> main % 3 == 0 && main < 100);
        sender.collectBlobs(true, () -> {});
        transfer(1);
        assertFalse(received(SampleStores::isComplete));
        assertCopies();
        assertEquals(sender.blobs().sizes(), received(store -> store.blobs().sizes()));
    }

    @Test
    void anotherSender_onlyEqualFilesAreReused() {
        transfer(90);
        sender = fill(new MemoryBackendFactory().open(SENDER, on(new SimulatedDisk())), main -> main != 200);
        int chunks = assertCopies();
        assertTrue(chunks < 70, () -> chunks + " chunks");
    }

    @Test
    void nextSenderSendsOnlyRecords_keptFilesAreDeleted() {
        transfer(90);
        sendsFiles = false;
        assertCopies();
        assertEquals(REVISIONS / 10 * 9 * VALUE_BYTES, receivedFileBytes());
    }

    @Test
    void keptFileIsDamaged_isRejected() throws IOException {
        transfer(90);
        disk.flipBit(file(SNAP.resolve(NAME), 2), 100, 1);
        assertThrows(CorruptSnapshotException.class, () -> transfer(ALL));
        assertFalse(received(SampleStores::isComplete));
    }

    @Test
    void partIsMissingOrContradictsItsPointer_isRejected() {
        try (var store = stores.open(NAME).backend()) {
            var number = RecordCodec.uint64(1);
            var files = new BlobFileRestorer(store.blobs(), number, ByteBuffer.allocate(0));
            files.addPointer(ByteBuffer.wrap(new BlobPointer(1, 0, VALUE_BYTES, Checksum.of(value(1))).encode()));
            assertThrows(CorruptSnapshotException.class, files::requireVerified);
            assertThrows(CorruptSnapshotException.class, () -> files.addPart(number, ByteBuffer.wrap(value(2))));
        }
    }

    @Test
    void receiverOnANativeEngine_resumes(@TempDir Path directory) {
        stores = new StoreDirectories(BackendFactory.NATIVE, on(new SystemDisk()), directory);
        transfer(90);
        int chunks = assertCopies();
        assertTrue(chunks < 30, () -> chunks + " chunks");
    }
}
