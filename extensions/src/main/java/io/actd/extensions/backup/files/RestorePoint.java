package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PointInTime;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A point in time that a backup can restore.
 *
 * @param snapshot the snapshot to restore first
 * @param revision the revision up to which changes are replayed onto it
 * @param time the log is replayed as far as it was saved by then; null to end with the entry that wrote the revision
 */
public record RestorePoint(
        BackupSeries series,
        SavedSnapshot snapshot,
        long revision,
        @Nullable Instant time) {
    /** Whether nothing is replayed. */
    public boolean isSnapshot() {
        return endsAt(snapshot.revision()) || series.changes().isEmpty();
    }

    /** Whether the replay ends as soon as it has reached this revision. */
    public boolean endsAt(long reached) {
        return time == null && reached >= revision;
    }

    /** Whether a record that was saved at this Unix time is replayed. */
    public boolean includes(long millis) {
        return time == null || !Instant.ofEpochMilli(millis).isAfter(time);
    }

    public RestorePoint snapshotPoint() {
        return new RestorePoint(series, snapshot, snapshot.revision(), null);
    }

    /** Returns the same revision as a replay from the last snapshot before it, which must exist. */
    public RestorePoint fromEarlierSnapshot() {
        return new RestorePoint(
                series, Objects.requireNonNull(series.snapshotAtOrBefore(revision - 1)), revision, null);
    }

    /** Returns the oldest point from which the series has every change up to this one. */
    public RestorePoint startOfChanges() {
        long first = series.snapshots().stream()
                .filter(series::hasChangesSince)
                .mapToLong(SavedSnapshot::revision)
                .reduce(snapshot.revision(), Math::min);
        return new RestorePoint(series, Objects.requireNonNull(series.snapshotAtOrBefore(first)), first, null);
    }

    /**
     * Finds the restore point for a revision or time.
     *
     * @param pointInTime null for the latest saved revision
     * @param seriesName the only series to search; null for all
     * @throws CommandException if the backup does not cover it, or if several series have the revision
     */
    public static RestorePoint of(Backup backup, @Nullable PointInTime pointInTime, @Nullable String seriesName)
            throws IOException {
        var all = seriesName == null ? backup.series() : List.of(named(backup, seriesName));
        if (all.isEmpty()) {
            throw CommandException.error(
                    "there is no backup in \"" + backup + "\": pass the location that \"backup run\" writes to");
        }
        all.forEach(BackupSeries::requireReadable);
        if (pointInTime == null && seriesName == null) requireEnd(backup);
        var found =
                switch (pointInTime) {
                    case null -> last(all);
                    case PointInTime.Revision wanted -> at(all, wanted.revision());
                    case PointInTime.Time wanted -> {
                        var series = seriesAt(all, wanted.time());
                        yield within(series, revisionAt(series, wanted.time()), wanted.time());
                    }
                };
        if (found != null) return found;
        throw CommandException.error(
                pointInTime == null
                        ? backup + " has no snapshot yet"
                        : "cannot restore that point in time: \"backup list " + backup + "\" lists the available ones");
    }

    /** Without this check, an earlier state would pass for the latest one. */
    private static void requireEnd(Backup backup) throws IOException {
        if (!(backup instanceof DecryptingBackup)) return;
        for (var loss : backup.losses()) {
            if (!loss.isAtEnd()) continue;
            throw CommandException.error("cannot tell the latest state of " + backup + ": " + loss.text()
                    + ". Name a revision or a time that \"backup list " + backup + "\" shows");
        }
    }

    private static BackupSeries named(Backup backup, String name) throws IOException {
        return backup.series().stream()
                .filter(series -> series.name().equals(name))
                .findFirst()
                .orElseThrow(() -> CommandException.error(backup + " has no series " + name));
    }

    private static @Nullable RestorePoint last(List<BackupSeries> all) throws IOException {
        for (var series : all.reversed()) {
            if (series.snapshots().isEmpty()) continue;
            var snapshot = series.snapshots().getLast();
            return new RestorePoint(
                    series, snapshot, Math.max(snapshot.revision(), series.lastRevision()), Instant.MAX);
        }
        return null;
    }

    /** After a restore with {@code --bump-revision 0}, a revision can be a different state in each series. */
    private static @Nullable RestorePoint at(List<BackupSeries> all, long revision) throws IOException {
        var found = new ArrayList<RestorePoint>();
        for (var series : all) {
            var point = within(series, revision, null);
            if (point != null) found.add(point);
        }
        if (found.size() < 2) return found.isEmpty() ? null : found.getFirst();
        var text = new StringBuilder(
                "revision " + revision + " is ambiguous: the cluster was restored, and the backup has " + found.size()
                        + " histories with that revision. Pass a time, or choose a history:");
        for (var point : found) {
            text.append("\n  --series " + point.series.name() + "    began at "
                    + PointInTime.text(point.series.startTime()));
        }
        throw CommandException.error(text.toString());
    }

    private static @Nullable RestorePoint within(BackupSeries series, long revision, @Nullable Instant time)
            throws IOException {
        var snapshot = series.snapshotAtOrBefore(revision);
        if (snapshot == null) return null;
        // A later snapshot of the same revision may have other users or quotas.
        for (var each : series.snapshots()) {
            if (time != null
                    && each.revision() <= revision
                    && !each.time().plusSeconds(1).isAfter(time)
                    && series.hasChangesSince(each)) {
                snapshot = each;
            }
        }
        boolean restorable = snapshot.revision() == revision
                || (series.hasChangesSince(snapshot) && revision <= series.lastRevision());
        return restorable ? new RestorePoint(series, snapshot, revision, time) : null;
    }

    private static BackupSeries seriesAt(List<BackupSeries> all, Instant time) {
        return all.stream()
                .filter(series -> !series.startTime().isAfter(time))
                .reduce((a, b) -> b)
                .orElseThrow(() -> CommandException.error("the backup begins at "
                        + PointInTime.text(all.getFirst().startTime()) + ", and does not cover "
                        + PointInTime.text(time)));
    }

    private static boolean beginsAfter(BackupSeries series, ChangeFile file, Instant time) throws IOException {
        try (var reader = new SeriesReader(series.backup(), file)) {
            return reader.next() && reader.millis() > time.toEpochMilli();
        }
    }

    /** Returns the highest revision that the series is known to have had at that time. */
    private static long revisionAt(BackupSeries series, Instant time) throws IOException {
        var files = series.changes().stream()
                .filter(file -> !file.time().isAfter(time))
                .toList();
        if (files.isEmpty()) {
            throw CommandException.error("the backup has only snapshots of the time around " + PointInTime.text(time)
                    + ": pass the revision of one, which \"backup list " + series.backup() + "\" shows");
        }
        // The name of a file has whole seconds, so the file may have been created just after that time.
        while (files.size() > 1 && beginsAfter(series, files.getLast(), time)) {
            files = files.subList(0, files.size() - 1);
        }
        long revision = files.getLast().firstRevision() - 1;
        long lastMillis = 0;
        try (var reader = new SeriesReader(series.backup(), files.getLast())) {
            while (reader.next()) {
                if (reader.millis() > time.toEpochMilli()) return revision;
                revision = reader.revision();
                lastMillis = reader.millis();
            }
        }
        if (files.size() < series.changes().size()) return revision;
        throw CommandException.error("the backup does not cover " + PointInTime.text(time) + ": series " + series.name()
                + " ends at " + PointInTime.text(Instant.ofEpochMilli(lastMillis)) + ", with revision " + revision);
    }
}
