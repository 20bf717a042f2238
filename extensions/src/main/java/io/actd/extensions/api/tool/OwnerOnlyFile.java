package io.actd.extensions.api.tool;

import io.actd.persistence.environment.Platform;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/** Creates the files in which a tool writes the data of a cluster. */
public final class OwnerOnlyFile {
    private OwnerOnlyFile() {}

    /**
     * Creates a file that only its owner can read, and opens it for writing.
     *
     * @throws IOException also if it exists
     */
    public static FileChannel create(Path file) throws IOException {
        var options = Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
        return FileChannel.open(file, options, Platform.ownerOnlyFile());
    }
}
