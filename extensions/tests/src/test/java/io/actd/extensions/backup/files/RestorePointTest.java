package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.api.tool.PointInTime;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a time is mapped to a revision of a backup. */
class RestorePointTest {
    private static final Instant START = Instant.parse("2026-12-20T10:42:00Z");

    /** Writes a file with one page for each revision, which are saved 100 ms apart. */
    private static void write(BackupSeries series, Instant time, long... revisions) throws IOException {
        try (var file = BackupDirectory.createChangeFile(series, time, revisions[0] + 1)) {
            long millis = time.toEpochMilli();
            for (long revision : revisions) {
                var page = ReadLogResponse.newBuilder().setAppliedRevision(revision);
                file.append(new ChangeRecord(millis, page.build()));
                millis += 100;
            }
            file.finish(millis);
        }
    }

    @Test
    void timeInTheSecondBeforeAFileBegins_isFoundInThePreviousFile(@TempDir Path path) throws IOException {
        var backup = new BackupDirectory(path);
        var series = backup.createSeries(START);
        Files.createFile(series.directory().resolve(series.name() + "-r2.db"));
        write(series, START.plusMillis(900), 2, 3, 4);
        write(series, START.plusMillis(1700), 4, 5);

        var point = RestorePoint.of(backup, new PointInTime.Time(START.plusSeconds(1)), null);

        assertEquals(3, point.revision());
    }
}
