package io.actd.persistence.snapshot;

import static io.actd.persistence.snapshot.SampleStores.CLUSTER;
import static io.actd.persistence.snapshot.SampleStores.mark;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.snapshot.SnapshotEncoder.Slice;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.raft.SnapshotMetadata;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The receiver gets the store that was copied, or nothing. */
class SnapshotCodecTest {
    private static final SnapshotMetadata MARK = mark(42, 3);

    private final MemoryBackend received = new MemoryBackend();

    private void build(List<Slice> slices) {
        build(slices, CLUSTER, MARK);
    }

    private void build(List<Slice> slices, long clusterId, SnapshotMetadata mark) {
        var builder = new SnapshotRestorer(received, new Failpoints(), clusterId, mark);
        for (var slice : slices) builder.add(ByteBuffer.wrap(slice.bytes()), slice.last());
    }

    private void assertRefused(List<Slice> slices) {
        assertThrows(CorruptSnapshotException.class, () -> build(slices));
        assertFalse(SampleStores.isComplete(received));
        received.crash();
    }

    @Test
    void copy_isEqual_whateverTheSizeOfSlices() {
        for (int seed = 0; seed < 20; seed++) {
            var original = SampleStores.random(seed, 42, 3);
            for (int sliceBytes : new int[] {5, 13, 64, 1000, 1 << 20}) {
                var copy = new MemoryBackend();
                var builder = new SnapshotRestorer(copy, new Failpoints(), CLUSTER, MARK);
                SampleStores.slices(original, sliceBytes)
                        .forEach(slice -> builder.add(ByteBuffer.wrap(slice.bytes()), slice.last()));
                assertEquals(SampleStores.rows(original), SampleStores.rows(copy));
            }
        }
    }

    @Test
    void copy_isOfTheMomentItBegan() {
        var original = SampleStores.random(1, 42, 3);
        var before = SampleStores.rows(original);
        try (var copy = SnapshotEncoder.of(original.view(), CLUSTER, 50)) {
            var builder = new SnapshotRestorer(received, new Failpoints(), CLUSTER, copy.mark());
            for (long index = 43; ; index++) {
                var later = new WriteBatch();
                SampleStores.meta(later, "consistent_index", index);
                SampleStores.meta(later, "a" + index, index);
                original.write(later, true);
                var slice = copy.next();
                builder.add(ByteBuffer.wrap(slice.bytes()), slice.last());
                if (slice.last()) break;
            }
        }
        assertEquals(before, SampleStores.rows(received));
    }

    @Test
    void store_isNoneBeforeTheLastSlice() {
        var slices = SampleStores.slices(SampleStores.random(1, 42, 3), 100);
        var builder = new SnapshotRestorer(received, new Failpoints(), CLUSTER, MARK);
        for (var slice : slices) {
            assertFalse(SampleStores.isComplete(received));
            builder.add(ByteBuffer.wrap(slice.bytes()), slice.last());
        }
        assertTrue(SampleStores.isComplete(received));
        received.crash();
        assertTrue(SampleStores.isComplete(received), "complete means durable");
    }

    @Test
    void truncated_isRefused_wherever() {
        var slices = SampleStores.slices(SampleStores.random(2, 42, 3), 64);
        for (int count = 1; count < slices.size(); count++) {
            var some = new ArrayList<>(slices.subList(0, count));
            some.set(count - 1, new Slice(some.get(count - 1).bytes(), true));
            assertRefused(some);
        }
    }

    @Test
    void sliceMissing_doubled_orSwapped_isRefused() {
        var slices = SampleStores.slices(SampleStores.random(3, 42, 3), 64);
        for (int i = 0; i < slices.size() - 1; i++) {
            var missing = new ArrayList<>(slices);
            missing.remove(i);
            assertRefused(missing);
            var doubled = new ArrayList<>(slices);
            doubled.add(i, slices.get(i));
            assertRefused(doubled);
            var swapped = new ArrayList<>(slices);
            swapped.set(i, slices.get(i + 1));
            swapped.set(i + 1, slices.get(i));
            assertRefused(swapped);
        }
    }

    @Test
    void oneBitFlipped_isRefused_inWhicheverSlice() { // D15
        var slices = SampleStores.slices(SampleStores.random(4, 42, 3), 64);
        for (int i = 0; i < slices.size(); i++) {
            for (int bit = 0; bit < 8 * slices.get(i).bytes().length; bit++) {
                var bytes = slices.get(i).bytes().clone();
                bytes[bit / 8] ^= (byte) (1 << bit % 8);
                var damaged = new ArrayList<>(slices);
                damaged.set(i, new Slice(bytes, slices.get(i).last()));
                assertRefused(damaged);
            }
        }
    }

    @Test
    void copyOfAnotherClusterOrMark_isRefused() { // M4
        var slices = SampleStores.slices(SampleStores.random(5, 42, 3), 64);
        assertThrows(CorruptSnapshotException.class, () -> build(slices, CLUSTER + 1, MARK));
        assertThrows(CorruptSnapshotException.class, () -> build(slices, CLUSTER, mark(43, 3)));
        assertThrows(CorruptSnapshotException.class, () -> build(slices, CLUSTER, mark(42, 4)));
    }

    @Test
    void storeThatWasNeverFlushed_isNoStore() {
        assertRefused(SampleStores.slices(new MemoryBackend(), 64));
    }
}
