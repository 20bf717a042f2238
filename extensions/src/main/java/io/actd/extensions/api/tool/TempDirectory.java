package io.actd.extensions.api.tool;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A directory that only its owner can read. It is created on first use, and deleted on closing or when the JVM exits.
 */
public final class TempDirectory implements AutoCloseable {
    private final Path parent;
    private final Thread cleanup = new Thread(this::delete);
    private @Nullable Path path;

    /** Uses {@code $TMPDIR}, or else the JVM's temporary directory. */
    public TempDirectory() {
        this(Path.of(System.getenv().getOrDefault("TMPDIR", System.getProperty("java.io.tmpdir"))));
    }

    public TempDirectory(Path parent) {
        this.parent = parent;
    }

    public synchronized Path path() throws IOException {
        if (path == null) {
            path = Files.createTempDirectory(parent, "actd-backup-");
            Runtime.getRuntime().addShutdownHook(cleanup);
        }
        return path;
    }

    private synchronized void delete() {
        try {
            if (path != null) MoreFiles.deleteRecursively(path, RecursiveDeleteOption.ALLOW_INSECURE);
            path = null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        delete();
        try {
            Runtime.getRuntime().removeShutdownHook(cleanup);
        } catch (IllegalStateException e) {
            // the JVM is exiting
        }
    }
}
