package io.actd.statemachine.snapshot;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.identity.TextFiles;
import java.nio.file.Path;

/**
 * The short text in {@code member/snap/db}, where etcd has its store (spec FM-43). Scripts that were written for etcd
 * remove a member that lacks this file. It is never empty, because etcd would turn an empty file into an empty store.
 * All methods do blocking I/O.
 */
public final class PlaceholderFile {
    static final String NAME = "db";

    private static final String TEXT =
            "This is a data directory of actd. The store is in a directory db-* beside this file.\n";
    /** A bbolt file has several pages of at least this size. */
    private static final int PAGE_BYTES = 4096;

    private PlaceholderFile() {}

    /** Writes the file atomically and durably, if it is missing or empty. */
    public static void ensure(Environment environment, Path snapDir) {
        var file = snapDir.resolve(NAME);
        var disk = environment.disk();
        if (!disk.exists(file) || size(disk, file) == 0) TextFiles.replace(environment, file, TEXT);
    }

    /** Returns whether etcd's store is in its place. The content is not read, so damage to it does no harm. */
    public static boolean isEtcdStore(Disk disk, Path snapDir) {
        long size = size(disk, snapDir.resolve(NAME));
        return size >= PAGE_BYTES
                || (size == 0 && StoreDirectories.list(disk, snapDir).isEmpty());
    }

    /** Returns the size of a regular file, or -1 if there is none. */
    private static long size(Disk disk, Path path) {
        if (!disk.exists(path) || disk.isDirectory(path)) return -1;
        return UncheckedIo.get("cannot read " + path, () -> {
            try (var file = disk.openReadOnly(path)) {
                return file.size();
            }
        });
    }
}
