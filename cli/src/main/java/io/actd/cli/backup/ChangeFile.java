package io.actd.cli.backup;

import java.nio.file.Path;
import java.time.Instant;

/**
 * All changes of some revisions.
 *
 * @param time when the file was begun, in whole seconds
 * @param firstRevision of its changes, if there are any
 * @param isFinished false while it is written, or if the writing process was killed
 */
public record ChangeFile(Path path, Instant time, long firstRevision, boolean isFinished) {
    static final String PART = ".part";

    /** This file under its final name. */
    ChangeFile finished() {
        var name = path.getFileName().toString();
        return new ChangeFile(
                path.resolveSibling(name.substring(0, name.length() - PART.length())), time, firstRevision, true);
    }
}
