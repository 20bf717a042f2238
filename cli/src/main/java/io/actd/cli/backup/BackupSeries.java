package io.actd.cli.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A history without gaps: no revision is missing between its files of changes.
 *
 * @param begun in whole seconds
 * @param snapshots ascending; no changes connect those before the first file of changes
 * @param changes ascending
 */
public record BackupSeries(Path directory, Instant begun, List<SavedSnapshot> snapshots, List<ChangeFile> changes) {
    /** The last snapshot of this revision or before; null if there is none. */
    public @Nullable SavedSnapshot snapshotBefore(long revision) {
        return snapshots.stream()
                .filter(snapshot -> snapshot.revision() <= revision)
                .reduce((a, b) -> b)
                .orElse(null);
    }

    /** Whether the series has every change since that snapshot. */
    public boolean goesOnFrom(SavedSnapshot snapshot) {
        return !changes.isEmpty() && changes.getFirst().firstRevision() <= snapshot.revision() + 1;
    }

    /** Reads the changes behind a revision, and some before it. Where changes are missing, the reader fails. */
    public SeriesReader changesBehind(long revision) {
        int from = 0;
        while (from + 1 < changes.size() && changes.get(from + 1).firstRevision() <= revision + 1) from++;
        return new SeriesReader(changes.subList(from, changes.size()), revision);
    }

    /** Reads all changes. They must go on from the last snapshot at least: those before it may have been deleted. */
    public SeriesReader allChanges() {
        return new SeriesReader(
                changes,
                snapshots.isEmpty() ? Long.MAX_VALUE : snapshots.getLast().revision());
    }

    /** Reads the last file of changes to its end; null if there is none. */
    public @Nullable SeriesReader readLast() throws IOException {
        if (changes.isEmpty()) return null;
        var reader = new SeriesReader(changes.getLast());
        while (reader.next((event, sub) -> {})) {}
        return reader;
    }
}
