package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.backup.LogPages;
import io.actd.fuzzing.FuzzTarget;
import io.actd.fuzzing.MessageGenerator;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * An input is a change file. It is read as finished and as unfinished, with the checksums of the original and with its
 * own.
 */
class BackupFuzzTest extends FuzzTarget {
    private static final long FIRST_REVISION = 3;
    private static final Message COMPRESSIBLE = ReadLogResponse.newBuilder()
            .addEntries(ReadLogResponse.Entry.newBuilder().setTerm(1).setPayload(ByteString.copyFrom(new byte[200])))
            .build();
    private static final List<ChangeRecord> RECORDS = Stream.of(
                    MessageGenerator.generate(ReadLogResponse.getDefaultInstance()),
                    MessageGenerator.generate(HashKVResponse.getDefaultInstance()),
                    MessageGenerator.generate(ReadLogResponse.getDefaultInstance()),
                    COMPRESSIBLE)
            .map(message -> new ChangeRecord(1000, message))
            .toList();

    private BackupDirectory backup;
    private Path path;
    private byte[] original;

    @BeforeAll
    void write(@TempDir Path directory) throws IOException {
        backup = new BackupDirectory(directory);
        try (var file =
                BackupDirectory.createChangeFile(backup.createSeries(Instant.EPOCH), Instant.EPOCH, FIRST_REVISION)) {
            for (var record : RECORDS) file.append(record);
            path = file.finish(0);
        }
        original = Files.readAllBytes(path);
    }

    @Override
    protected int slowMutations() {
        return 1000;
    }

    @Override
    protected List<byte[]> seeds() {
        return List.of(original);
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        save(input, Arrays.copyOf(original, input.length));
        assertPrefix(RECORDS, read(false).orElseThrow());
        read(true).ifPresent(records -> assertEquals(RECORDS, records));

        save(input, input);
        var finished = read(true);
        if (finished.isPresent()) assertEquals(finished, read(false));
        return finished.isPresent();
    }

    private void save(byte[] input, byte[] checksummed) throws IOException {
        var file = ByteBuffer.wrap(input.clone());
        var crc = new CRC32C();
        crc.update(ChangeRecord.MAGIC);
        for (int at = ChangeRecord.MAGIC.length;
                at + Integer.BYTES <= input.length;
                at += ChangeRecord.CHECKSUM_BYTES) {
            long length = ChangeRecord.HEADER_BYTES + Integer.toUnsignedLong(file.getInt(at));
            if (at + length + ChangeRecord.CHECKSUM_BYTES > input.length) break;
            crc.update(checksummed, at, (int) length);
            at += (int) length;
            file.putInt(at, (int) crc.getValue());
        }
        Files.delete(path); // some file systems sync a file that is truncated and written again
        Files.write(path, file.array());
    }

    /** Returns nothing if the file is rejected. */
    private Optional<List<ChangeRecord>> read(boolean finished) {
        var records = new ArrayList<ChangeRecord>();
        try (var reader = new SeriesReader(backup, new ChangeFile(path, Instant.EPOCH, FIRST_REVISION, finished))) {
            while (reader.next()) {
                records.add(new ChangeRecord(reader.millis(), reader.message()));
                if (reader.message() instanceof ReadLogResponse page) {
                    for (int i = 1; i <= page.getEntriesCount(); i++) {
                        LogPages.entry(page, page.getAfterIndex() + i).toRaftEntry();
                    }
                }
            }
            return Optional.of(records);
        } catch (IOException rejected) {
            assertNotNull(rejected.getMessage());
            return Optional.empty();
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "-1, 1", Long.MAX_VALUE + ", 1"})
    void logEntryWithoutAValidId_isCorruption(long afterIndex, long term) {
        var page = ReadLogResponse.newBuilder()
                .setAfterIndex(afterIndex)
                .addEntries(ReadLogResponse.Entry.newBuilder().setTerm(term))
                .build();

        assertThrows(IOException.class, () -> ChangeRecord.parse(ChangeRecord.type(page), page.toByteArray()));
    }
}
