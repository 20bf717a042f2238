package io.actd.statemachine.snapshot;

import static io.actd.statemachine.snapshot.SampleStores.CLUSTER;
import static io.actd.statemachine.snapshot.SampleStores.metadata;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.snapshot.SnapshotEncoder.Chunk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The receiver gets exactly the sender's store, or no store. */
class SnapshotCodecTest {
    private static final Environment ENVIRONMENT =
            new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
    private static final SnapshotMetadata METADATA = metadata(42, 3);

    private final MemoryBackend received = new MemoryBackend();

    private void build(List<Chunk> chunks) {
        build(chunks, CLUSTER, METADATA);
    }

    private void build(List<Chunk> chunks, long clusterId, SnapshotMetadata metadata) {
        var restorer = new SnapshotRestorer(received, ENVIRONMENT, clusterId, metadata);
        for (var chunk : chunks) restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
    }

    private void assertRejected(List<Chunk> chunks) {
        assertThrows(CorruptSnapshotException.class, () -> build(chunks));
        assertFalse(SampleStores.isComplete(received));
        received.crash();
    }

    @Test
    void anyChunkSize_restoresAnEqualStore() {
        for (int seed = 0; seed < 20; seed++) {
            var original = SampleStores.random(seed, 42, 3);
            for (int chunkBytes : new int[] {5, 13, 64, 1000, 1 << 20}) {
                var snapshot = new MemoryBackend();
                var restorer = new SnapshotRestorer(snapshot, ENVIRONMENT, CLUSTER, METADATA);
                SampleStores.chunks(original, chunkBytes)
                        .forEach(chunk -> restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last()));
                assertEquals(SampleStores.records(original), SampleStores.records(snapshot));
            }
        }
    }

    // §7: writes continue during a snapshot.
    @Test
    void writesDuringEncoding_areNotInTheSnapshot() {
        var original = SampleStores.random(1, 42, 3);
        var before = SampleStores.records(original);
        try (var snapshot = new SnapshotEncoder(original.view(), CLUSTER, 50)) {
            var restorer = new SnapshotRestorer(received, ENVIRONMENT, CLUSTER, snapshot.metadata());
            for (long index = 43; ; index++) {
                var later = new WriteBatch();
                SampleStores.meta(later, "consistent_index", index);
                SampleStores.meta(later, "a" + index, index);
                original.write(later, true);
                var chunk = snapshot.next();
                restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
                if (chunk.last()) break;
            }
        }
        assertEquals(before, SampleStores.records(received));
    }

    // §7: a snapshot is not valid before its last chunk.
    @Test
    void beforeTheLastChunk_storeIsIncomplete() {
        var chunks = SampleStores.chunks(SampleStores.random(1, 42, 3), 100);
        var restorer = new SnapshotRestorer(received, ENVIRONMENT, CLUSTER, METADATA);
        for (var chunk : chunks) {
            assertFalse(SampleStores.isComplete(received));
            restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
        }
        assertTrue(SampleStores.isComplete(received));
        received.crash();
        assertTrue(SampleStores.isComplete(received), "complete means durable");
    }

    @Test
    void truncatedAtAnyChunk_isRejected() {
        var chunks = SampleStores.chunks(SampleStores.random(2, 42, 3), 64);
        for (int count = 1; count < chunks.size(); count++) {
            var some = new ArrayList<>(chunks.subList(0, count));
            some.set(count - 1, new Chunk(some.get(count - 1).bytes(), true));
            assertRejected(some);
        }
    }

    // §7: a snapshot is sent in chunks, in order.
    @Test
    void chunkMissingDuplicatedOrSwapped_isRejected() {
        var chunks = SampleStores.chunks(SampleStores.random(3, 42, 3), 64);
        for (int i = 0; i < chunks.size() - 1; i++) {
            var missing = new ArrayList<>(chunks);
            missing.remove(i);
            assertRejected(missing);
            var doubled = new ArrayList<>(chunks);
            doubled.add(i, chunks.get(i));
            assertRejected(doubled);
            var swapped = new ArrayList<>(chunks);
            swapped.set(i, chunks.get(i + 1));
            swapped.set(i + 1, chunks.get(i));
            assertRejected(swapped);
        }
    }

    @Test
    void bitFlipInAnyChunk_isRejected() { // D15
        var chunks = SampleStores.chunks(SampleStores.random(4, 42, 3), 64);
        for (int i = 0; i < chunks.size(); i++) {
            for (int bit = 0; bit < 8 * chunks.get(i).bytes().length; bit++) {
                var bytes = chunks.get(i).bytes().clone();
                bytes[bit / 8] ^= (byte) (1 << bit % 8);
                var corrupted = new ArrayList<>(chunks);
                corrupted.set(i, new Chunk(bytes, chunks.get(i).last()));
                assertRejected(corrupted);
            }
        }
    }

    @Test
    void unexpectedClusterOrMetadata_isRejected() { // M4
        var chunks = SampleStores.chunks(SampleStores.random(5, 42, 3), 64);
        assertThrows(CorruptSnapshotException.class, () -> build(chunks, CLUSTER + 1, METADATA));
        assertThrows(CorruptSnapshotException.class, () -> build(chunks, CLUSTER, metadata(43, 3)));
        assertThrows(CorruptSnapshotException.class, () -> build(chunks, CLUSTER, metadata(42, 4)));
    }

    @Test
    void snapshotOfNeverFlushedStore_isRejected() {
        assertRejected(SampleStores.chunks(new MemoryBackend(), 64));
    }
}
