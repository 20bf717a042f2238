package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.PrivateKeys;
import io.actd.extensions.api.tool.TempDirectory;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The files of a backup, in a directory or in a bucket. {@code toString} returns the location. */
public sealed interface Backup extends Closeable permits BackupDirectory, BackupBucket, DecryptingBackup {
    /**
     * Files that an encrypted backup should have, and lacks.
     *
     * @param text says which ones, for the user
     * @param isAtEnd whether the latest state is affected
     */
    record Loss(String text, boolean isAtEnd) {}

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

    /**
     * Like {@link #open(String, Consumer)}, for a backup that may be encrypted.
     *
     * @param keys null for a plain backup. With keys, {@link #series} refuses plain files
     */
    static Backup open(String location, @Nullable PrivateKeys keys, Consumer<String> log) throws IOException {
        var stored = open(location, log);
        return keys == null ? stored : new DecryptingBackup(stored, keys);
    }

    /** Whether the location is a URL instead of a directory. */
    static boolean isUrl(String location) {
        return location.contains("://");
    }

    /** Returns the ID of the cluster whose backup this is, in hexadecimal; empty if it is not known. */
    String cluster() throws IOException;

    /** Returns all series, oldest first. */
    List<BackupSeries> series() throws IOException;

    /** Returns the content of the {@link Manifest}; no bytes if there is none, as in a plain backup. */
    byte[] manifest() throws IOException;

    /** Compares the files of an encrypted backup with its manifest. Returns nothing for a plain one. */
    default List<Loss> losses() throws IOException {
        // A running backup may delete or rename a file between the two reads.
        for (int attemptsLeft = 2; ; attemptsLeft--) {
            var manifest = manifest();
            var losses = Manifest.losses(manifest, BackupSeries.files(series()), this);
            if (losses.isEmpty() || attemptsLeft == 0) return losses;
        }
    }

    /** Returns the size of a file that {@link #series} has listed. */
    long bytes(Path file) throws IOException;

    /**
     * Returns the local path of a file that {@link #series} has listed. A snapshot remains there at least until the
     * next snapshot is fetched, and a change file until the next change file is.
     */
    Path fetch(Path file) throws IOException;
}
