package io.actd.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangeFileTest {
    private static final Instant BEGUN = Instant.parse("2026-12-20T10:42:07Z");
    private static final int REVISIONS = 5;

    @TempDir
    Path directory;

    private BackupDirectory backup;

    static WatchResponse changes(boolean fragment, long... revisions) {
        var response = WatchResponse.newBuilder().setFragment(fragment);
        for (long revision : revisions) {
            var kv = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("k")).setModRevision(revision);
            response.addEvents(Event.newBuilder().setKv(kv));
        }
        return response.build();
    }

    /** A file left by a killed process. It has one change in each revision, from revision 7 on. */
    @BeforeEach
    void write() throws IOException {
        backup = new BackupDirectory(directory);
        try (var file = BackupDirectory.createChangeFile(backup.createSeries(BEGUN), BEGUN, 7)) {
            for (int i = 0; i < REVISIONS; i++) file.append(new ChangeRecord(1000 + i, changes(false, 7 + i)));
        }
    }

    private ChangeFile file() throws IOException {
        return backup.series().getFirst().changes().getFirst();
    }

    private long lastRevision() throws IOException {
        try (var reader = backup.series().getFirst().readLast()) {
            return reader == null ? 0 : reader.revisions().lastComplete();
        }
    }

    @Test
    void fileName_encodesTimeRevisionAndState() throws IOException {
        assertEquals(directory.resolve("20261220T104207Z/20261220T104207Z-r7.changes.part"), file().path());
        backup.recoverUnfinished();
        assertEquals(
                new ChangeFile(directory.resolve("20261220T104207Z/20261220T104207Z-r7.changes"), BEGUN, 7, true),
                file());
    }

    @Test
    void fileThatIsFinishedMeanwhile_isStillRead() throws IOException {
        var listed = backup.series().getFirst();
        backup.recoverUnfinished();
        try (var reader = listed.readLast()) {
            assertEquals(
                    11, java.util.Objects.requireNonNull(reader).revisions().lastComplete());
        }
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
            backup.recoverUnfinished();
            assertTrue(file().isFinished());
            assertEquals(6 + records, lastRevision());
            Files.delete(file().path());
        }
        Files.write(part, Arrays.copyOf(whole, 3));
        backup.recoverUnfinished();
        assertEquals(0, backup.series().getFirst().changes().size());
    }

    @Test
    void finishedFileTruncatedOrCorrupt_isRejected() throws IOException {
        backup.recoverUnfinished();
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
    void skippedRevision_isDetected() throws IOException {
        var revisions = new RevisionTracker(6);
        revisions.add(changes(false, 7, 7, 8), (change, sub) -> {});
        assertEquals(8, revisions.lastComplete());
        var missing = assertThrows(
                RevisionTracker.MissingRevisionException.class,
                () -> revisions.add(changes(false, 11), (change, sub) -> {}));
        assertEquals("changes from revision 9 to 10 are missing", missing.getMessage());
    }

    @Test
    void fragmentedRevision_completesWithoutDuplicates() throws IOException {
        var revisions = new RevisionTracker(6);
        var subs = new StringBuilder();
        RevisionTracker.EventConsumer output =
                (change, sub) -> subs.append(change.getKv().getModRevision() + "/" + sub + " ");
        revisions.add(changes(true, 7, 8), output);
        assertEquals(7, revisions.lastComplete());
        revisions.add(WatchResponse.newBuilder().setCreated(true).build(), output); // a new watch
        revisions.add(changes(true, 7, 8, 8), output);
        revisions.add(changes(false, 8), output);
        assertEquals(8, revisions.lastComplete());
        assertEquals("7/0 8/0 8/1 8/2 ", subs.toString());
    }

    @Test
    void filesOfOneSecond_sortInTheOrderOfTheirCreation() throws IOException {
        backup.recoverUnfinished();
        for (long revision : new long[] {12, 12, 13}) {
            try (var file = BackupDirectory.createChangeFile(backup.series().getFirst(), BEGUN, revision)) {
                file.finish(0);
            }
        }
        assertEquals(13, backup.series().getFirst().changes().getLast().firstRevision());
    }

    @Test
    void overlappingFilesOfTwoWriters_deliverEachChangeOnce() throws IOException {
        var series = backup.createSeries(BEGUN.plusSeconds(1));
        for (var revisions : new long[][] {{7, 8, 9}, {7}, {10}}) {
            try (var file = BackupDirectory.createChangeFile(series, BEGUN, revisions[0])) {
                for (long revision : revisions) {
                    var page = ReadLogResponse.newBuilder().setAfterIndex(revision - 1);
                    page.addEntriesBuilder().setTerm(1);
                    file.append(new ChangeRecord(0, page.build()));
                    file.append(new ChangeRecord(0, changes(false, revision)));
                }
                file.finish(0);
            }
        }
        var read = new ArrayList<Long>();
        try (var reader = backup.series().getLast().allChanges()) {
            while (reader.next((event, sub) -> read.add(event.getKv().getModRevision()))) {}
        }
        assertEquals(List.of(7L, 8L, 9L, 10L), read);
    }

    @Test
    void secondWriter_cannotLockDirectory() throws IOException {
        try (var lock = backup.lock()) {
            assertThrows(io.actd.cli.common.CommandException.class, backup::lock);
        }
        backup.lock().close();
    }
}
