package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.extensions.api.tool.CommandException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RetentionPolicyTest {
    private static final Backup BACKUP = new BackupDirectory(Path.of("unused"));
    private static final Instant MONDAY = Instant.parse("2026-11-30T06:00:00Z");

    private static Instant day(double days) {
        return MONDAY.plus(Duration.ofHours((long) (days * 24)));
    }

    /** A series with a snapshot each day, two files of changes between snapshots, and 100 revisions a day. */
    private static BackupSeries series(int firstDay, int lastDay) {
        var snapshots = new ArrayList<SavedSnapshot>();
        var changes = new ArrayList<ChangeFile>();
        for (int day = firstDay; day <= lastDay; day++) {
            snapshots.add(new SavedSnapshot(Path.of("s" + day), day(day).plusSeconds(1), 100L * day));
            changes.add(new ChangeFile(Path.of("c" + day), day(day), 100L * day + 1, true));
            changes.add(new ChangeFile(Path.of("c" + day + ".5"), day(day + 0.5), 100L * day + 51, true));
        }
        return new BackupSeries(BACKUP, Path.of("series" + firstDay), day(firstDay), snapshots, changes);
    }

    private static String kept(String rules, Instant now, BackupSeries... all) {
        var files = new ArrayList<Path>();
        for (var series : all) {
            series.snapshots().forEach(file -> files.add(file.path()));
            series.changes().forEach(file -> files.add(file.path()));
        }
        files.removeAll(RetentionPolicy.parse(rules).expiredFiles(List.of(all), now));
        return files.stream().map(Path::toString).collect(Collectors.joining(" "));
    }

    @Test
    void hourlyRetention_keepsPrecedingSnapshot() {
        assertEquals("s8 s9 c8 c8.5 c9 c9.5", kept("24h", day(9.75), series(0, 9)));
        assertEquals("s9 c9 c9.5", kept("6h", day(9.75), series(0, 9)));
    }

    @Test
    void dailyAndWeeklyRetention_keepLastSnapshotOfEach() {
        // Day 0, 7 and 14 are Mondays.
        assertEquals("s6 s13 s14 s15 s16 c16 c16.5", kept("1h,3d,3w", day(16.5), series(0, 16)));
    }

    @Test
    void seriesThatEndedBefore_keepsOnlySnapshots() {
        assertEquals("s4 s5 s7 s8 c8 c8.5", kept("1h,4d", day(8.75), series(3, 5), series(7, 8)));
        assertEquals("s5 c5 c5.5 s7 c7 c7.5", kept("24h", day(7.5), series(3, 5), series(7, 7)));
    }

    @Test
    void interruptedDeletion_leavesChangesThatReachBackToASnapshot() {
        var expired = RetentionPolicy.parse("1h").expiredFiles(List.of(series(4, 5), series(7, 8)), day(8.75));
        assertEquals("[c5.5, c5, c4.5, c4, s4, s5, c7, c7.5, s7]", expired.toString());
    }

    @Test
    void lastSnapshot_isAlwaysKept() {
        var startTime = new BackupSeries(BACKUP, Path.of("new"), day(9), List.of(), List.of());
        assertEquals("s5", kept("0h", day(30), series(3, 5), startTime));
    }

    @Test
    void malformedPolicy_isRejected() {
        for (var rules : List.of("24", "24h;7d", "h", "5y", "")) {
            assertThrows(CommandException.class, () -> RetentionPolicy.parse(rules));
        }
    }

    @Test
    void filesWithoutRevisionsAfterTheSnapshot_areKeptForTheirLogEntries() {
        var changes = Stream.of(0, 1, 2, 3)
                .map(day -> new ChangeFile(Path.of("c" + day), day(day), 8, true))
                .toList();
        var snapshots = List.of(new SavedSnapshot(Path.of("s"), day(1.5), 7));
        assertEquals(
                "s c1 c2 c3",
                kept("1h", day(4), new BackupSeries(BACKUP, Path.of("idle"), day(0), snapshots, changes)));
    }
}
