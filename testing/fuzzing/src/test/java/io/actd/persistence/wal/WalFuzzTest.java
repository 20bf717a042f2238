package io.actd.persistence.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.fuzzing.FuzzTarget;
import io.actd.fuzzing.SampleState;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.testkit.StoredObjects;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/**
 * An input is a segment. As it is, it may yield only what was written. With repaired checksums, it must yield a
 * consistent log.
 */
class WalFuzzTest extends FuzzTarget {
    private static final Path DIRECTORY = Path.of("/data/wal");
    private static final Path SEGMENT = DIRECTORY.resolve(SegmentName.FIRST.toString());
    private static final WalOptions OPTIONS = new WalOptions(1024, 5, WalMetrics.NONE, Runnable::run);
    private static final WalMetadata OWNER = new WalMetadata(1, 2);
    private static final HardState STATE = new HardState(2, 1, 2);
    private static final List<Entry> ENTRIES = LongStream.rangeClosed(1, 4)
            .mapToObj(index ->
                    new Entry(2, index, Entry.Type.NORMAL, Payload.of(bytes("a".repeat(index == 4 ? 300 : 8)))))
            .toList();

    @Override
    protected int slowMutations() {
        return 1000;
    }

    @Override
    protected List<byte[]> seeds() throws IOException {
        var environment = SampleState.environment();
        try (var wal = Wal.create(environment, DIRECTORY, OWNER, OPTIONS)) {
            var snapshot = new SnapshotMetadata(1, 2, Membership.of(Set.of(1L, 2L), Set.of(3L)));
            wal.append(new WalBatch(ENTRIES.subList(0, 3), STATE, snapshot, true));
            wal.append(new WalBatch(ENTRIES.subList(2, 4), STATE, null, true));
            var bytes = ByteBuffer.allocate((int) wal.extent().endBytes());
            wal.extent().segments().getFirst().file().read(bytes, 0);
            return List.of(bytes.array());
        }
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        var damaged = recover(input);
        if (damaged != null) {
            assertEquals(OWNER, damaged.metadata());
            assertTrue(Set.of(HardState.ZERO, STATE).contains(damaged.hardState()), damaged::toString);
            assertPrefix(ENTRIES.subList((int) damaged.snapshot().index(), ENTRIES.size()), damaged.entries());
        }
        var repaired = recover(withChecksums(input));
        return repaired != null && !repaired.entries().isEmpty();
    }

    /** Returns null if the segment is rejected. */
    private static WalRecovery recover(byte[] segment) throws IOException {
        var environment = SampleState.environment();
        environment.disk().createDirectories(DIRECTORY);
        try (var file = environment.disk().open(SEGMENT)) {
            file.write(ByteBuffer.wrap(segment), 0);
        }
        WalRecovery log;
        try (var wal = Wal.open(environment, DIRECTORY, OPTIONS)) {
            log = wal.recovered();
        } catch (CorruptWalException rejected) {
            return null;
        }
        long index = log.snapshot().index();
        assertTrue(
                index >= 0
                        && log.hardState().currentTerm() >= 0
                        && log.hardState().commitIndex() >= 0,
                log::toString);
        for (var entry : log.entries()) assertEquals(++index, entry.index());
        assertTrue(log.hardState().commitIndex() <= index);
        assertEquals(log, Wal.read(environment.disk(), DIRECTORY), "after the repair of a torn tail");
        return log;
    }

    /** Encodes the records again, up to the first malformed one. */
    private static byte[] withChecksums(byte[] segment) throws IOException {
        var in = ByteBuffer.wrap(segment).order(ByteOrder.LITTLE_ENDIAN);
        var out = ByteBuffer.allocate(4 * segment.length).order(ByteOrder.LITTLE_ENDIAN);
        var parser = new RecordParser();
        var crc = new CRC32C();
        while (in.remaining() >= RecordFrame.WORD_BYTES) {
            int length = (char) in.getLong();
            int padded = length + RecordFrame.padding(length);
            if (length == 0 || padded > in.remaining() || !parser.parse(segment, in.position(), length, length)) break;
            var data =
                    ByteString.copyFrom(segment, in.position() + parser.dataFrom(), Math.max(0, parser.dataLength()));
            crc.update(data.asReadOnlyByteBuffer());
            var record = StoredObjects.message(1, parser.type(), 2, crc.getValue());
            if (parser.dataLength() >= 0) record = record.concat(StoredObjects.message(3, data));
            out.putLong(RecordFrame.word(record.size()))
                    .put(record.toByteArray())
                    .put(new byte[RecordFrame.padding(record.size())]);
            in.position(in.position() + padded);
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    @Test
    void impossibleRecordsWithValidChecksums_areCorruption() {
        var bothRoles = Membership.of(Set.of(1L), Set.of());
        bothRoles.learners().add(1L);
        Assertions.assertAll(Stream.of(
                        new WalBatch(List.of(), new HardState(-1, 0, 0), null, true),
                        new WalBatch(List.of(), new HardState(1, 0, -1), null, true),
                        new WalBatch(List.of(), null, new SnapshotMetadata(-1, 1, Membership.EMPTY), true),
                        new WalBatch(List.of(), null, new SnapshotMetadata(1, 1, bothRoles), true))
                .map(batch -> () -> {
                    var environment = SampleState.environment();
                    try (var wal = Wal.create(environment, DIRECTORY, OWNER, OPTIONS)) {
                        wal.append(batch);
                    }
                    assertThrows(CorruptWalException.class, () -> Wal.read(environment.disk(), DIRECTORY));
                }));
    }
}
