package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChangeFileTest {
    private static final Instant BEGUN = Instant.parse("2026-12-20T10:42:07Z");
    private static final int REVISIONS = 5;

    @TempDir
    Path directory;

    private BackupDirectory backup;

    /** Returns a page with the one entry that has written a revision. Its index is that revision too. */
    private static ReadLogResponse page(long revision) {
        var page = ReadLogResponse.newBuilder().setAfterIndex(revision - 1).setAppliedRevision(revision);
        page.addEntriesBuilder().setTerm(1);
        return page.build();
    }

    /** A file left by a killed process. It has one change in each revision, from revision 7 on. */
    @BeforeEach
    void write() throws IOException {
        backup = new BackupDirectory(directory);
        try (var file = BackupDirectory.createChangeFile(backup.createSeries(BEGUN), BEGUN, 7)) {
            for (int i = 0; i < REVISIONS; i++) file.append(new ChangeRecord(1000 + i, page(7 + i)));
        }
    }

    private ChangeFile file() throws IOException {
        return backup.series().getFirst().changes().getFirst();
    }

    private long lastRevision() throws IOException {
        return backup.series().getFirst().lastRevision();
    }

    @Test
    void fileName_encodesTimeRevisionAndState() throws IOException {
        assertEquals(directory.resolve("20261220T104207Z/20261220T104207Z-r7.changes.part"), file().path());
        backup.recoverUnfinished(null);
        assertEquals(
                new ChangeFile(directory.resolve("20261220T104207Z/20261220T104207Z-r7.changes"), BEGUN, 7, true),
                file());
    }

    @Test
    void fileThatIsFinishedMeanwhile_isStillRead() throws IOException {
        var listed = backup.series().getFirst();
        backup.recoverUnfinished(null);
        assertEquals(11, listed.lastRevision());
    }

    @Test
    void unfinishedFile_isReadUpToLastCompleteRecord() throws IOException {
        var part = file().path();
        var whole = Files.readAllBytes(part);
        int record = (whole.length - ChangeRecord.MAGIC.length) / REVISIONS;
        for (int length = ChangeRecord.MAGIC.length; length <= whole.length; length++) {
            Files.write(part, Arrays.copyOf(whole, length));
            int records = (length - ChangeRecord.MAGIC.length) / record;
            assertEquals(6 + records, lastRevision());
            backup.recoverUnfinished(null);
            assertTrue(file().isFinished());
            assertEquals(6 + records, lastRevision());
            Files.delete(file().path());
        }
        Files.write(part, Arrays.copyOf(whole, 3));
        backup.recoverUnfinished(null);
        assertEquals(0, backup.series().getFirst().changes().size());
    }

    @Test
    void finishedFileTruncatedOrCorrupt_isRejected() throws IOException {
        backup.recoverUnfinished(null);
        var path = file().path();
        var whole = Files.readAllBytes(path);
        for (int at = 0; at < whole.length; at++) {
            Files.write(path, Arrays.copyOf(whole, at));
            var truncated = assertThrows(IOException.class, this::lastRevision);
            assertTrue(String.valueOf(truncated.getMessage()).startsWith(path + " is "), truncated.getMessage());
            var changed = whole.clone();
            changed[at] ^= 1;
            Files.write(path, changed);
            assertThrows(IOException.class, this::lastRevision);
        }
    }

    @Test
    void page_isCompressedOnlyIfItShrinks() throws IOException {
        var noise = new byte[100_000];
        new Random(1).nextBytes(noise);
        var records = Stream.of(noise, new byte[noise.length])
                .map(payload -> ReadLogResponse.Entry.newBuilder().setTerm(1).setPayload(ByteString.copyFrom(payload)))
                .map(entry -> new ChangeRecord(
                        0, ReadLogResponse.newBuilder().addEntries(entry).build()))
                .toList();
        Path path;
        try (var file = BackupDirectory.createChangeFile(backup.createSeries(BEGUN.plusSeconds(1)), BEGUN, 1)) {
            for (var record : records) file.append(record);
            path = file.finish(0);
        }
        assertEquals(noise.length, (double) Files.size(path), 1000);
        try (var reader = ChangeReader.open(new ChangeFile(path, BEGUN, 1, true))) {
            for (var record : records) assertEquals(record, reader.next());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 100, Integer.MAX_VALUE})
    void compressedPageWithAWrongLength_isRejected(int length) {
        var message = ByteBuffer.allocate(20).putInt(length).array();
        var failure = assertThrows(IOException.class, () -> ChangeRecord.parse(ChangeRecord.COMPRESSED_PAGE, message));
        assertEquals("a compressed page is malformed", failure.getMessage());
    }

    @Test
    void filesOfOneSecond_sortInTheOrderOfTheirCreation() throws IOException {
        backup.recoverUnfinished(null);
        for (long revision : new long[] {12, 12, 13}) {
            try (var file = BackupDirectory.createChangeFile(backup.series().getFirst(), BEGUN, revision)) {
                file.finish(0);
            }
        }
        assertEquals(13, backup.series().getFirst().changes().getLast().firstRevision());
    }

    @Test
    void overlappingFilesOfTwoWriters_areReadWithoutAGap() throws IOException {
        var series = backup.createSeries(BEGUN.plusSeconds(1));
        for (var revisions : new long[][] {{7, 8, 9}, {7}, {10}}) {
            try (var file = BackupDirectory.createChangeFile(series, BEGUN, revisions[0])) {
                for (long revision : revisions) file.append(new ChangeRecord(0, page(revision)));
                file.finish(0);
            }
        }
        try (var reader = backup.series().getLast().allChanges()) {
            while (reader.next()) {}
            assertEquals(10, reader.revision());
        }
    }

    @Test
    void secondWriter_cannotLockDirectory() throws IOException {
        try (var lock = backup.lock()) {
            assertThrows(io.actd.extensions.api.tool.CommandException.class, backup::lock);
        }
        backup.lock().close();
    }
}
