package io.actd.bench;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** An ext4 file system on a loop device, so that one member's disk can hang or fill up. It needs root. */
final class Volume implements Closeable {
    private final Path directory;

    /** Even SIGKILL does not end a process that waits for a frozen file system. */
    private final Thread shutdownHook = new Thread(this::unmount);

    Volume(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        var image = Path.of(directory + ".img");
        Commands.run("mkfs.ext4", "-q", "-m0", image, "2G");
        Commands.run("mount", "-o", "loop,noatime", image, directory);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        Files.delete(image);
        Files.delete(directory.resolve("lost+found"));
        Commands.run("chmod", "700", directory);
    }

    private void unmount() {
        try {
            // The subshell outlives its parent, so that the clean-up of this JVM's descendants spares it.
            Commands.run("sh", "-c", "(fsfreeze --unfreeze \"$0\"; umount --lazy \"$0\") &", directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        Commands.run("umount", "--lazy", directory);
    }
}
