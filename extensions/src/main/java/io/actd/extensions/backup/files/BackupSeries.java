package io.actd.extensions.backup.files;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A gapless run of change files, with the snapshots taken during it.
 *
 * @param startTime the start time, in whole seconds
 * @param snapshots oldest first; those before the first change file can only be restored individually
 * @param changes oldest first; empty in a backup of etcd
 */
public record BackupSeries(
        Backup backup, Path directory, Instant startTime, List<SavedSnapshot> snapshots, List<ChangeFile> changes) {
    /** Returns the name of the directory, e.g. {@code 20261220T104207Z}. */
    public String name() {
        return directory.getFileName().toString();
    }

    /**
     * Returns when the last change file began. Without one, it is the time of the last snapshot, or else the start
     * time.
     */
    public Instant lastFileTime() {
        if (!changes.isEmpty()) return changes.getLast().time();
        return snapshots.isEmpty() ? startTime : snapshots.getLast().time();
    }

    /** Returns the local path of a snapshot, as {@link Backup#fetch} does. */
    public Path fetch(SavedSnapshot snapshot) throws IOException {
        return backup.fetch(snapshot.path());
    }

    /** Returns the last snapshot at or before this revision, or null. */
    public @Nullable SavedSnapshot snapshotAtOrBefore(long revision) {
        return snapshots.stream()
                .filter(snapshot -> snapshot.revision() <= revision)
                .reduce((a, b) -> b)
                .orElse(null);
    }

    /** Whether the series has every change since that snapshot. */
    public boolean hasChangesSince(SavedSnapshot snapshot) {
        return !changes.isEmpty() && changes.getFirst().firstRevision() <= snapshot.revision() + 1;
    }

    /** Opens a reader for the changes after a snapshot; it may also return earlier ones. The reader fails at a gap. */
    public SeriesReader changesAfter(SavedSnapshot snapshot) {
        return new SeriesReader(backup, filesAfter(snapshot), snapshot.revision());
    }

    /**
     * Returns the files that may have what a snapshot lacks. The time matters because not every log entry has a
     * revision.
     */
    List<ChangeFile> filesAfter(SavedSnapshot snapshot) {
        int from = 0;
        while (from + 1 < changes.size()
                && changes.get(from + 1).firstRevision() <= snapshot.revision() + 1
                && changes.get(from + 1).time().isBefore(snapshot.time())) {
            from++;
        }
        return changes.subList(from, changes.size());
    }

    /**
     * Opens a reader for all changes. They must reach back to the last snapshot; earlier ones may have been deleted.
     */
    public SeriesReader allChanges() {
        return new SeriesReader(
                backup,
                changes,
                snapshots.isEmpty() ? Long.MAX_VALUE : snapshots.getLast().revision());
    }

    /** Returns the cluster ID of the last change file, as {@link Backup#cluster} does. */
    static String cluster(List<BackupSeries> all) throws IOException {
        try (var last = all.isEmpty() ? null : all.getLast().readLast()) {
            return last == null || last.clusterId() == 0 ? "" : Long.toHexString(last.clusterId());
        }
    }

    /** Returns the highest revision that the change files are known to include; 0 if there are none. */
    public long lastRevision() throws IOException {
        try (var reader = readLast()) {
            return reader == null ? 0 : reader.revision();
        }
    }

    /**
     * Reads the last change file to its end, and returns the reader, which the caller must close; null if there is no
     * file.
     */
    public @Nullable SeriesReader readLast() throws IOException {
        if (changes.isEmpty()) return null;
        var reader = new SeriesReader(backup, changes.getLast());
        while (reader.next()) {}
        return reader;
    }
}
