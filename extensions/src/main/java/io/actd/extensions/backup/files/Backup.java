package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.TempDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** The files of a backup, in a directory or in a bucket. {@code toString} returns the location. */
public sealed interface Backup extends Closeable permits BackupDirectory, BackupBucket {
    /**
     * Opens a backup for reading.
     *
     * @param location a directory, or {@code s3://BUCKET/PREFIX}
     * @param log receives the progress of long downloads
     * @throws io.actd.extensions.api.tool.CommandException if the location is a malformed or unsupported URL
     */
    static Backup open(String location, Consumer<String> log) throws IOException {
        if (!isUrl(location)) return new BackupDirectory(Path.of(location));
        return new BackupBucket(ObjectStore.open(location, log), new TempDirectory());
    }

    /** Whether the location is a URL instead of a directory. */
    static boolean isUrl(String location) {
        return location.contains("://");
    }

    /** Returns the ID of the cluster whose backup this is, in hexadecimal; empty if it is not known. */
    String cluster() throws IOException;

    /** Returns all series, oldest first. */
    List<BackupSeries> series() throws IOException;

    /** Returns the size of a file that {@link #series} has listed. */
    long bytes(Path file) throws IOException;

    /**
     * Returns the local path of a file that {@link #series} has listed. A snapshot remains there at least until the
     * next snapshot is fetched, and a change file until the next change file is.
     */
    Path fetch(Path file) throws IOException;
}
