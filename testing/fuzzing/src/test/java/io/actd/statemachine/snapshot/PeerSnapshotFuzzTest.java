package io.actd.statemachine.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.fuzzing.FuzzTarget;
import io.actd.fuzzing.SampleState;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/**
 * An input is a snapshot without its checksums. It is received with those of the original and with its own, and then
 * loaded.
 */
class PeerSnapshotFuzzTest extends FuzzTarget {
    private static final Environment ENVIRONMENT =
            new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
    private static final long CLUSTER_ID = 9;
    private static final int CHUNK_BYTES = 50;

    private final SnapshotMetadata metadata;
    private final byte[] original;

    PeerSnapshotFuzzTest() {
        try (var encoder = SnapshotEncoder.of(
                SampleState.create(new MemoryBackend()).view(), CLUSTER_ID, SnapshotEncoder.CHUNK_BYTES)) {
            var chunk = encoder.next().bytes();
            metadata = encoder.metadata();
            original = Arrays.copyOf(chunk, chunk.length - SnapshotEncoder.CHECKSUM_BYTES);
        }
    }

    @Override
    protected List<byte[]> seeds() {
        return List.of(original);
    }

    @Override
    protected boolean accepts(byte[] input) {
        if (input.length == 0) return false;
        assertEquals(Arrays.equals(original, input), receive(input, Arrays.copyOf(original, input.length)) != null);
        var store = receive(input, input);
        if (store == null) return false;
        try {
            SampleState.open(store);
            return true;
        } catch (IllegalStateException | UncheckedIOException | Invariant.ViolationError rejected) {
            assertNotNull(rejected.getMessage());
            return false;
        }
    }

    /** Returns null if the snapshot is rejected. */
    private Backend receive(byte[] stream, byte[] checksummed) {
        var backend = new MemoryBackend();
        var restorer = new SnapshotRestorer(backend, ENVIRONMENT, CLUSTER_ID, metadata);
        var crc = new CRC32C();
        try {
            for (int at = 0; at < stream.length; at += CHUNK_BYTES) {
                int length = Math.min(CHUNK_BYTES, stream.length - at);
                crc.update(checksummed, at, length);
                var chunk = ByteBuffer.allocate(length + SnapshotEncoder.CHECKSUM_BYTES)
                        .put(stream, at, length)
                        .putInt((int) crc.getValue());
                restorer.add(chunk.flip(), at + length == stream.length);
            }
        } catch (CorruptSnapshotException | CorruptStoreException rejected) { // SnapshotReceiver rejects it for both
            assertNull(backend.get(Bucket.META, bytes("consistent_index")), "the store looks complete");
            return null;
        }
        return restorer.takeBackend();
    }

    @Test
    void voterThatIsALearner_isCorruption() {
        var bothRoles = Membership.of(Set.of(1L), Set.of());
        bothRoles.learners().add(1L);
        var header = new SnapshotHeader(CLUSTER_ID, new SnapshotMetadata(1, 1, bothRoles)).encode();

        assertNull(receive(header, header));
    }

    @Test
    void compressedValueIsDamaged_isRejected() {
        var value = new CompressedValue(10, 0, ByteBuffer.allocate(2));
        var stream = ByteBuffer.allocate(original.length)
                .put(new SnapshotHeader(CLUSTER_ID, metadata).encode())
                .put(SnapshotEncoder.COMPRESSED)
                .putInt(0)
                .putInt(CompressedValue.HEADER_BYTES + value.block().remaining())
                .put(value.header())
                .put(value.block())
                .array();

        assertNull(receive(stream, stream));
    }

    @Test
    void compactedAtTheHighestRevision_failsTheLoad() {
        var store = receive(original, original);
        var batch = new WriteBatch();
        batch.put(Bucket.META, RevisionRecords.FINISHED, RevisionKeys.start(Long.MAX_VALUE));
        store.write(batch, true);

        var failure = assertThrows(IllegalStateException.class, () -> SampleState.open(store));

        assertTrue(failure.getMessage().contains("the compacted revision is"), failure::getMessage);
    }

    @Test
    void malformedRecord_failsTheLoadWithAReason() {
        var batch = new WriteBatch();
        batch.put(Bucket.KEY, bytes("short"), new byte[0]);
        var store = new MemoryBackend();
        store.write(batch, true);

        var failure = assertThrows(IllegalStateException.class, () -> SampleState.open(store));

        assertTrue(failure.getMessage().startsWith("the store has a malformed record"), failure::getMessage);
    }
}
