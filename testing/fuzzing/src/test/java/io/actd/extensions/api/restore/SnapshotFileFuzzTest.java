package io.actd.extensions.api.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdutl.SnapshotStatus;
import io.actd.extensions.api.tool.CommandException;
import io.actd.fuzzing.FuzzTarget;
import io.actd.fuzzing.SampleState;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.bbolt.BoltWriter;
import io.actd.persistence.bbolt.CorruptBoltFileException;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.statemachine.snapshot.BoltSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An input replaces the used bytes of the pages of a bbolt snapshot. It is read as with {@code --skip-hash-check}. */
class SnapshotFileFuzzTest extends FuzzTarget {
    private static final int META_START = 16;
    private static final int META_CHECKSUM = 72;

    private final List<Integer> usedOffsets = new ArrayList<>();
    private byte[] original;
    private Path path;

    @BeforeAll
    void save(@TempDir Path directory) {
        path = directory.resolve("snapshot.db");
        var file = new ByteArrayOutputStream();
        try (var snapshot =
                BoltSnapshot.of(SampleState.create(new MemoryBackend()).view())) {
            for (var chunk = snapshot.next(); chunk != null; chunk = snapshot.next()) file.writeBytes(chunk.bytes());
        }
        original = file.toByteArray();
        for (int page = 0; page + BoltWriter.PAGE_BYTES <= original.length; page += BoltWriter.PAGE_BYTES) {
            int end = page + BoltWriter.PAGE_BYTES;
            while (end > page && original[end - 1] == 0) end--;
            IntStream.range(page, end).forEach(usedOffsets::add);
        }
    }

    @Override
    protected int slowMutations() {
        return 500;
    }

    @Override
    protected List<byte[]> seeds() {
        var seed = new byte[usedOffsets.size()];
        for (int i = 0; i < seed.length; i++) seed[i] = original[usedOffsets.get(i)];
        return List.of(seed);
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        var file = original.clone();
        for (int i = 0; i < Math.min(input.length, usedOffsets.size()); i++) file[usedOffsets.get(i)] = input[i];
        repairFirstMetaPage(file);
        Files.write(path, file, StandardOpenOption.CREATE);
        if (Arrays.equals(original, file)) assertEquals(5, StoreFile.verify(path));
        else assertThrows(CommandException.class, () -> StoreFile.verify(path));
        try (var store = StoreFile.open(path)) {
            SnapshotStatus.of(path);
            var lastKeys = new EnumMap<Bucket, byte[]>(Bucket.class);
            store.read("", (bucket, key, value) -> {
                assertTrue(Arrays.compareUnsigned(lastKeys.put(bucket, key), key) < 0, "keys are out of order");
            });
            store.compactedRevision();
            return true;
        } catch (CorruptBoltFileException | CommandException rejected) {
            return false;
        }
    }

    /** FNV-1a (spec FM-53). */
    private static void repairFirstMetaPage(byte[] file) {
        long hash = 0xcbf29ce484222325L;
        for (int i = META_START; i < META_CHECKSUM; i++) hash = (hash ^ (file[i] & 0xff)) * 0x100000001b3L;
        ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).putLong(META_CHECKSUM, hash);
    }

    @ParameterizedTest
    @CsvSource({
        "key, short, ''",
        "key, 00000001_00000000, x",
        "meta, scheduledCompactRev, short",
        "meta, consistent_index, short"
    })
    void malformedRecord_isCorruption(String bucket, String key, String value, @TempDir Path directory)
            throws IOException {
        var file = directory.resolve("db");
        try (var out = Files.newOutputStream(file)) {
            var writer = new BoltWriter(out, 8);
            writer.bucket(bytes("meta"));
            writer.bucket(bytes(bucket));
            writer.put(bytes(key.replace('0', '\0')), bytes(value));
            while (!writer.finish()) {}
        }

        var failure = assertThrows(CommandException.class, () -> SnapshotStatus.of(file));

        assertEquals(file + " is corrupt: bucket \"" + bucket + "\" has a malformed record", failure.getMessage());
    }
}
