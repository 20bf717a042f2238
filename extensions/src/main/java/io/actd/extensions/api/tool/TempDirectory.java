package io.actd.extensions.api.tool;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A directory that only its owner can read. It is created on first use, and deleted on closing or when the JVM exits.
 */
public final class TempDirectory implements AutoCloseable {
    private static final int DELETE_ATTEMPTS = 10;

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
            Runtime.getRuntime().addShutdownHook(cleanup); // throws if the JVM is exiting
            try {
                path = Files.createTempDirectory(parent, "actd-backup-");
            } catch (IOException e) {
                close();
                throw e;
            }
        }
        return path;
    }

    private synchronized void delete() {
        try {
            if (path != null) deleteInUse(path);
            path = null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Deletes a directory, if it exists. After a signal, other threads still create and delete files in it. */
    public static void deleteInUse(Path directory) throws IOException {
        for (int attempt = 1; Files.exists(directory, LinkOption.NOFOLLOW_LINKS); attempt++) {
            try {
                MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
            } catch (IOException e) {
                if (attempt >= DELETE_ATTEMPTS) throw e;
            }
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
