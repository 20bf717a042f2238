package io.actd.persistence.backend.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.primitives.Bytes;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the verification and the salvage of a log treat the same damage. */
class LevelDbLogReaderTest {
    static final int FULL = 1;
    private static final int FIRST = 2;
    private static final int LAST = 4;
    private static final int HEADER_BYTES = 7;
    private static final byte[] INTACT = fragment(FULL, new byte[20]);

    @TempDir
    Path directory;

    private final List<Integer> sizes = new ArrayList<>();

    @Test
    void recordSpansTwoBlocks_isSalvagedWhole() throws IOException {
        int firstBytes = (32 << 10) - HEADER_BYTES;
        var log = Bytes.concat(fragment(FIRST, new byte[firstBytes]), fragment(LAST, new byte[5]));

        assertEquals(log.length, LevelDbLogReader.salvage(log, this::add));
        assertEquals(List.of(firstBytes + 5), sizes);
    }

    @Test
    void recordFollowsDamage_isRejectedIgnoredOrSalvaged() throws IOException {
        assertDamageBetweenIntactRecords(damaged(fragment(FULL, new byte[30])));
    }

    @Test
    void fragmentLacksItsStart_isDamage() throws IOException {
        assertDamageBetweenIntactRecords(fragment(LAST, new byte[30]));
    }

    @Test
    void damagedRecordContainsALog_nothingOfItIsSalvaged() throws IOException {
        assertEquals(0, LevelDbLogReader.salvage(damaged(fragment(FULL, INTACT)), this::add));
        assertEquals(List.of(), sizes);
    }

    private void assertDamageBetweenIntactRecords(byte[] damage) throws IOException {
        var log = Bytes.concat(INTACT, damage, fragment(FULL, new byte[40]));
        var file = Files.write(directory.resolve("000001.log"), log);
        var disk = new SystemDisk();

        assertThrows(CorruptStoreException.class, () -> LevelDbLogReader.read(disk, file, header -> {}));

        assertEquals(INTACT.length, LevelDbLogReader.readWholeRecords(disk, file, false, this::add));
        assertEquals(List.of(20), sizes);

        sizes.clear();
        assertEquals(INTACT.length, LevelDbLogReader.salvage(log, this::add));
        assertEquals(List.of(20, 40), sizes);
    }

    private void add(ByteBuffer record) {
        sizes.add(record.remaining());
    }

    private static byte[] damaged(byte[] fragment) {
        fragment[0] = (byte) ~fragment[0];
        return fragment;
    }

    /** Returns a valid fragment in the format of logs and manifests. */
    static byte[] fragment(int type, byte[] payload) {
        var typeAndPayload = Bytes.concat(new byte[] {(byte) type}, payload);
        return ByteBuffer.allocate(HEADER_BYTES + payload.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(LevelDbLogReader.maskedCrc(ByteBuffer.wrap(typeAndPayload)))
                .putShort((short) payload.length)
                .put(typeAndPayload)
                .array();
    }
}
