package io.actd.extensions.backup.files;

import java.nio.file.Path;
import java.time.Instant;

/**
 * A file with a part of the log.
 *
 * @param time when the file was created, in whole seconds
 * @param firstRevision the earlier files of the series include every revision below this one
 * @param isFinished false while it is being written, or if the writer was killed
 */
public record ChangeFile(Path path, Instant time, long firstRevision, boolean isFinished) {
    static final String PART = ".part";
    /** The size at which a file is finished. */
    static final long FULL_BYTES = 32 << 20;

    public boolean isEncrypted() {
        return EncryptedNames.isEncrypted(path);
    }

    ChangeFile at(Path copy) {
        return new ChangeFile(copy, time, firstRevision, isFinished);
    }

    /** This plain file under its final name. */
    ChangeFile finished() {
        var name = path.getFileName().toString();
        return new ChangeFile(
                path.resolveSibling(name.substring(0, name.length() - PART.length())), time, firstRevision, true);
    }
}
