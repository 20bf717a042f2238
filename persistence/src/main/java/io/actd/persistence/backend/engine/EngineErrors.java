package io.actd.persistence.backend.engine;

import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DiskFullException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Translates the errors of LevelDB, RocksDB and the operating system, which differ only in their texts, into types. */
final class EngineErrors {
    /** The operating system's text for ENOSPC. */
    static final String NO_SPACE = "No space left on device";

    /**
     * How the engines describe a damaged file. LevelDB reports a table with a corrupt footer as an invalid argument.
     */
    private static final Pattern DAMAGE =
            Pattern.compile("Corruption|not an sstable|\\.sst: (No such file|Invalid argument)|While pread");

    private EngineErrors() {}

    /**
     * Returns a {@link CorruptStoreException}, a {@link DiskFullException}, or a plain exception for any other failure.
     *
     * @param opening whether the database was being opened, in which case an I/O error counts as damage
     */
    static UncheckedIOException translate(Exception failure, StorageEngine engine, Path directory, boolean opening) {
        var reason = (opening ? "cannot open " : "") + engine + " in " + directory + ": " + failure.getMessage();
        // The operator chooses the path, which may contain any of these words.
        var text = String.valueOf(failure.getMessage()).replace(directory.toString(), "");
        if (DAMAGE.matcher(text).find() || (opening && text.contains("Input/output error"))) {
            return new CorruptStoreException(reason);
        }
        return text.contains(NO_SPACE)
                ? new DiskFullException(reason, failure)
                : new UncheckedIOException(reason, new IOException(failure));
    }
}
