package io.actd.persistence.backend.blob;

import static org.junit.jupiter.api.Assertions.*;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BlobBackendTest {
    private static final Path STORE = Path.of("/store");
    private static final Path BLOBS = STORE.resolve(BlobBackend.BLOBS);

    private final SimulatedDisk disk = new SimulatedDisk();
    private final MemoryBackend database = new MemoryBackend();
    private final Random random = new Random(1);
    private final NavigableMap<Long, ByteString> model = new TreeMap<>();
    private boolean compresses;
    private BlobBackend backend = open();
    private long lastKey;

    private BlobBackend open() {
        return open(2000);
    }

    private BlobBackend open(int fileBytes) {
        var opened = new BlobBackend(database, environment(), STORE, new BlobBackend.Sizes(50, fileBytes, 0));
        if (compresses) opened.enableCompression();
        return opened;
    }

    /** From now on, two of three values shrink and are compressed. */
    private void compress(boolean enabled) {
        compresses = enabled;
        backend = open();
    }

    private void put(byte[] value) {
        var batch = new WriteBatch();
        backend.prepare(batch, RecordCodec.uint64(++lastKey), ByteBuffer.wrap(value));
        backend.write(batch, true);
        model.put(lastKey, ByteString.copyFrom(value));
    }

    private long blobValueBytes() {
        return model.values().stream()
                .mapToLong(ByteString::size)
                .filter(size -> size >= 50)
                .sum();
    }

    private long countedBytes() {
        return backend.sizeBytes() - database.sizeBytes();
    }

    private void append(int count) {
        var batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            var value = new byte[random.nextInt(i % 20 == 19 ? 5000 : 400)];
            random.nextBytes(value);
            if (compresses && i % 3 > 0) Arrays.fill(value, value.length / 4, value.length, (byte) i);
            batch.put(Bucket.KEY, RecordCodec.uint64(++lastKey), value);
        }
        backend.write(batch, true);
        batch.mutations().forEach(put -> model.put(RecordCodec.uint64(put.key()), ByteString.copyFrom(put.value())));
    }

    private void delete(int percent) {
        var keys = model.keySet().stream()
                .filter(key -> random.nextInt(100) < percent)
                .toList();
        var batch = new WriteBatch();
        keys.forEach(key -> batch.delete(Bucket.KEY, RecordCodec.uint64(key)));
        backend.write(batch, true);
        keys.forEach(model::remove);
    }

    private static Map<Long, ByteString> read(Backend.Cursor cursor) {
        var records = new TreeMap<Long, ByteString>();
        try (cursor) {
            while (cursor.next()) records.put(RecordCodec.uint64(cursor.key()), ByteString.copyFrom(cursor.value()));
        }
        return records;
    }

    private void assertIntact() {
        assertEquals(model, read(backend.scan(Bucket.KEY, new byte[0], null)));
        var expected = new Checksum();
        model.forEach((key, value) -> {
            assertArrayEquals(value.toByteArray(), backend.get(Bucket.KEY, RecordCodec.uint64(key)));
            var direct = ByteBuffer.allocate(value.size());
            if (backend.tryRead(RecordCodec.uint64(key), direct)) assertEquals(value, ByteString.copyFrom(direct));
            expected.append(RecordCodec.uint64(key));
            expected.append(value.toByteArray());
        });
        var described = new Checksum();
        var end = RecordCodec.uint64(Long.MAX_VALUE);
        for (var block = backend.describe(new byte[0], end);
                block != null;
                block = backend.describe(RecordCodec.successor(block.lastKey()), end)) {
            block.appendTo(described);
        }
        assertEquals(expected.value(), described.value());
    }

    private void assertCollectsAllGarbage() {
        long sizeBytes = backend.collectBlobs(true, () -> {}).sizeBytes();
        if (compresses) assertTrue(disk.usedBytes() < sizeBytes * 3 / 4);
        else assertEquals(sizeBytes, disk.usedBytes());
        assertTrue(sizeBytes
                <= 1.02 * model.values().stream().mapToLong(ByteString::size).sum());
        assertIntact();
    }

    private Environment environment() {
        return new Environment(Clock.system(), disk, new SplittableRandom(1), new Failpoints());
    }

    @Test
    void valueThatLooksLikeAPointer_isReturnedUnchanged() {
        var batch = new WriteBatch();
        var value = new BlobPointer(1, 2, 3, 4).encode();
        batch.put(Bucket.KEY, new byte[1], value);
        backend.write(batch, true);
        assertArrayEquals(value, backend.get(Bucket.KEY, new byte[1]));
    }

    @Test
    void compressedValues_countWithTheirFullLengthAlsoAfterARestart() {
        compress(true);
        append(500);
        long written = blobValueBytes();
        assertTrue(disk.usedBytes() < written * 2 / 3);
        delete(50);
        assertEquals(written, countedBytes());
        backend = open();
        assertEquals(written, countedBytes());
        assertIntact();
    }

    @ParameterizedTest
    @ValueSource(ints = {50, 20_000, 1 << 20})
    void value_isCompressedOnlyIfItShrinks(int length) {
        compress(true);
        var value = new byte[length];
        random.nextBytes(value);
        put(value);
        assertEquals(length, disk.usedBytes());
        put(new byte[length]);
        assertTrue(disk.usedBytes() < length * 1.6);
        assertIntact();
    }

    @Test
    void valuesFromBeforeCompression_areReadAndThenCompressedByACollection() {
        for (int i = 0; i < 100; i++) put(new byte[500 + i]);
        compress(true);
        assertIntact();
        delete(50);
        assertCollectsAllGarbage();
    }

    @Test
    void anyFlippedBitOfACompressedValue_isFoundAndRepaired() throws IOException {
        compress(true);
        var value = "compressible".repeat(50).getBytes(StandardCharsets.UTF_8);
        put(value);
        var key = RecordCodec.uint64(lastKey);
        long storedBytes = disk.usedBytes() - BlobFooter.BYTES;
        while (backend.loadPointers()) {}
        for (int bit = 0; bit < storedBytes * Byte.SIZE; bit++) {
            assertTrue(backend.tryRead(key, ByteBuffer.allocateDirect(value.length)));
            disk.flipBit(BLOBS.resolve(disk.list(BLOBS).getLast()), bit / Byte.SIZE, bit % Byte.SIZE);
            assertFalse(backend.tryRead(key, ByteBuffer.allocate(value.length)));
            assertArrayEquals(
                    value,
                    assertThrows(DamagedRecordException.class, this::assertIntact)
                            .withBitFlippedBack());
            assertEquals(1, backend.repair(copies(copy -> copy)));
            assertIntact();
        }
    }

    @Test
    void damagedFooter_losesNoValueAndCountsTheSizeOnDisk() throws IOException {
        compress(true);
        put(new byte[1000]);
        disk.flipBit(BLOBS.resolve(disk.list(BLOBS).getFirst()), (int) disk.usedBytes() - BlobFooter.BYTES, 3);
        backend = open();
        assertEquals(disk.usedBytes(), countedBytes());
        assertIntact();
        delete(100);
        assertEquals(0, backend.collectBlobs(false, () -> {}).sizeBytes());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesAndDeletionsDuringACollection_areKept(boolean compressed) {
        compress(compressed);
        append(500);
        delete(50);
        backend.collectBlobs(true, () -> {
            append(2);
            delete(2);
        });
        assertCollectsAllGarbage();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void routineCollection_copiesOnlyFromFilesThatAreHalfGarbage(boolean compressed) throws IOException {
        compress(compressed);
        backend = open(200_000);
        append(3000);
        delete(20);
        var files = disk.list(BLOBS);
        var usage = backend.collectBlobs(false, () -> {});
        assertEquals(files, disk.list(BLOBS));
        assertEquals(0.2, (double) usage.garbageBytes() / usage.sizeBytes(), 0.05);

        delete(70);
        assertEquals(0, backend.collectBlobs(false, () -> {}).garbageBytes());
        assertTrue(Collections.disjoint(files, disk.list(BLOBS)));
        assertIntact();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesWhileThePointersAreLoaded_areAllInTheTableWhichShrinksWithDeletions(boolean compressed) {
        compress(compressed);
        append(10_000);
        backend = open();
        while (backend.loadPointers()) {
            append(100);
            delete(2);
        }
        assertIntact();
        assertTrue(backend.heapBytes() < 20L * model.size(), backend.heapBytes() + " bytes");
        delete(95);
        assertTrue(backend.heapBytes() < 25L * model.size(), backend.heapBytes() + " bytes");
        assertCollectsAllGarbage();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void scanOfSmallValues_readsManyAtOnce(boolean compressed) {
        compress(compressed);
        backend = open(200_000);
        append(3000);
        delete(30);
        var reads = new AtomicInteger();
        disk.onEveryOperation((operation, path) -> reads.incrementAndGet());
        assertEquals(model, read(backend.scan(Bucket.KEY, new byte[0], null)));
        assertTrue(reads.get() < model.size() / 10, reads + " reads");
    }

    @Test
    void openView_keepsItsFilesUntilItsLastCursorIsClosed() {
        append(100);
        var before = Map.copyOf(model);
        var view = backend.view();
        delete(100);
        backend.collectBlobs(true, () -> {});
        var cursor = view.scan(Bucket.KEY, new byte[0], null);
        view.close();
        assertEquals(before, read(cursor));
        assertEquals(0, disk.usedBytes());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void powerLossAtAnyDiskOperation_losesNothingAndLeaksNothing(boolean compressed) {
        compress(compressed);
        for (int round = 0; round < 300; round++) {
            var left = new AtomicInteger(round);
            disk.onEveryOperation((operation, path) -> {
                if (left.decrementAndGet() < 0) throw new IOException("power loss");
            });
            assertThrows(UncheckedIOException.class, () -> {
                while (true) {
                    append(20);
                    delete(40);
                    backend.collectBlobs(true, () -> {});
                }
            });
            disk.onEveryOperation((operation, path) -> {});
            disk.crash(random);
            database.crash();
            backend = open();
            assertIntact();
        }
        assertCollectsAllGarbage();
    }

    @Test
    void flippedBitOrMissingFile_isReportedAsCorruption() throws IOException {
        append(100);
        var file = BLOBS.resolve(disk.list(BLOBS).getFirst());
        disk.flipBit(file, 100, 3);
        assertThrows(DamagedRecordException.class, this::assertIntact);
        disk.delete(file);
        backend = open();
        assertTrue(assertThrows(UncheckedIOException.class, this::assertIntact)
                .getMessage()
                .endsWith("is corrupt: the file is missing"));
    }

    private WriteBatch copies(UnaryOperator<ByteString> change) {
        var copies = new WriteBatch();
        for (var record : backend.damage().records()) {
            copies.put(
                    Bucket.KEY,
                    record.key,
                    change.apply(model.get(RecordCodec.uint64(record.key))).toByteArray());
        }
        return copies;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void unreadableFile_readsContinueAfterTheRepair(boolean compressed) throws IOException {
        compress(compressed);
        append(100);
        var file = BLOBS.resolve(disk.list(BLOBS).getFirst());
        disk.onEveryOperation((operation, path) -> {
            if (operation == SimulatedDisk.Operation.READ && path.equals(file)) {
                throw new IOException("Input/output error");
            }
        });
        var batches = new ArrayList<Integer>();
        backend.damage().setListener(() -> batches.add(backend.repair(copies(value -> value))));
        assertIntact();
        assertEquals(1, batches.size());
        disk.crash(random);
        database.crash();
        backend = open();
        assertIntact();
    }

    @Test
    void copyWithAnotherChecksum_isRejected() throws IOException {
        append(100);
        disk.flipBit(BLOBS.resolve(disk.list(BLOBS).getFirst()), 10, 3);
        var failure = assertThrows(DamagedRecordException.class, this::assertIntact);
        assertArrayEquals(copies(value -> value).mutations().getFirst().value(), failure.withBitFlippedBack());
        assertEquals(0, backend.repair(copies(value -> ByteString.copyFrom(new byte[value.size()]))));
        assertEquals(1, backend.repair(copies(value -> value)));
        assertIntact();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void damagedValue_doesNotStopACollectionAndIsForgottenWithItsRecord(boolean compressed) throws IOException {
        compress(compressed);
        append(500);
        delete(50);
        var file = BLOBS.resolve(disk.list(BLOBS).getFirst());
        try (var open = disk.open(file)) {
            open.writeZeros(0, open.size());
        }
        long before = countedBytes();
        assertTrue(backend.collectBlobs(true, () -> {}).sizeBytes() < before * 3 / 4);
        assertTrue(backend.damage().recordCount() > 0);
        delete(100);
        assertEquals(0, backend.damage().recordCount());
    }

    @Test
    void fullDisk_filesWithoutLiveValuesAreStillDeleted() {
        append(500);
        delete(95);
        long full = disk.usedBytes();
        disk.limitTo(full);
        assertTrue(backend.collectBlobs(true, () -> {}).sizeBytes() < full / 2);
        assertIntact();
    }

    @Test
    void manyRestarts_shortFilesAreMerged() throws IOException {
        for (int i = 0; i < 50; i++) {
            backend = open();
            append(1);
        }
        assertCollectsAllGarbage();
        assertTrue(disk.list(BLOBS).size() < 10);
    }

    @Test
    void writeFailsBeforeACollection_noFileIsDeleted() throws IOException {
        append(100);
        delete(100);
        var files = disk.list(BLOBS);
        disk.limitTo(disk.usedBytes());
        assertThrows(UncheckedIOException.class, () -> append(20));
        assertThrows(UncheckedIOException.class, () -> backend.collectBlobs(true, () -> {}));
        assertTrue(disk.list(BLOBS).containsAll(files));
    }

    @Test
    void tryRead_returnsOnlyAnIntactValue() throws IOException {
        var key = RecordCodec.uint64(1);
        var batch = new WriteBatch();
        backend.prepare(batch, key, ByteBuffer.allocate(100).put(7, (byte) 1));
        backend.write(batch, true);
        while (backend.loadPointers()) {}
        var value = ByteBuffer.allocate(100);
        assertTrue(backend.tryRead(key, value));
        assertEquals(1, value.get(7));
        try (var file = disk.open(BLOBS.resolve(disk.list(BLOBS).getFirst()))) {
            file.writeZeros(0, 10);
        }
        assertFalse(backend.tryRead(key, value));
    }
}
