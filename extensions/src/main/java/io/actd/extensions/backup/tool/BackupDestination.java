package io.actd.extensions.backup.tool;

import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.RetentionPolicy;
import io.actd.extensions.backup.files.SavedSnapshot;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What becomes of the files that a {@link BackupRecorder} writes. Called on the recorder's thread. */
interface BackupDestination extends Closeable {
    /** The directory to which the recorder writes. */
    BackupDirectory directory();

    BackupMetrics metrics();

    /** The age at which a change file is finished. */
    Duration maxFileAge();

    /**
     * Whether the recorder, which has locked the directory, must call {@link #takeOver} before it reads where the
     * directory ends.
     */
    default boolean needsTakeOver() throws IOException {
        return false;
    }

    /** Returns the series that the destination has stored. */
    default List<BackupSeries> storedSeries() throws IOException {
        return directory().series();
    }

    /** See {@link io.actd.extensions.backup.files.Spool#takeOver}. */
    default void takeOver(long clusterId, Predicate<List<BackupSeries>> mayContinue) throws IOException {}

    /** The recorder has finished the files of an earlier run, and is about to write. */
    default void start() throws IOException {}

    /** The current change file has got changes, or the server's confirmation that there are none. */
    void onProgress();

    /** A change file has been created, and has its first record. */
    default void onChangeFileBegun() throws IOException {}

    default void onChangeFile(Path finished) throws IOException {}

    void onSnapshot(SavedSnapshot snapshot) throws IOException;

    /**
     * Whether there is room for more changes.
     *
     * @throws CommandException if the backup cannot continue
     */
    default boolean acceptsChanges() {
        return true;
    }

    default boolean acceptsSnapshot() {
        return true;
    }

    @Override
    default void close() throws IOException {}

    /**
     * The files stay in the directory.
     *
     * @param retention null to keep all files
     */
    record Local(BackupDirectory directory, @Nullable RetentionPolicy retention, BackupMetrics metrics)
            implements BackupDestination {
        Local(Path directory, @Nullable RetentionPolicy retention) {
            this(new BackupDirectory(directory), retention, new BackupMetrics());
        }

        @Override
        public Duration maxFileAge() {
            return Duration.ofHours(1);
        }

        @Override
        public void start() throws IOException {
            directory.updateManifest();
        }

        @Override
        public void onChangeFileBegun() throws IOException {
            directory.updateManifest();
        }

        @Override
        public void onProgress() {
            metrics.recordProgress(Instant.now());
        }

        @Override
        public void onSnapshot(SavedSnapshot snapshot) throws IOException {
            directory.updateManifest();
            metrics.recordProgress(snapshot.time());
            if (retention != null) directory.delete(retention.expiredFiles(directory.series(), Instant.now()));
        }

        @Override
        public String toString() {
            return directory.toString();
        }
    }
}
