package io.actd.multijvm.cluster;

import io.actd.multijvm.server.ExternalCommand;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A file system of fixed size in memory, mounted on a directory. Only root can mount it. */
final class SmallDisk implements Closeable {
    private static final int MEBIBYTE = 1 << 20;

    private final Path directory;

    private SmallDisk(Path directory) {
        this.directory = directory;
    }

    /** Whether this process may mount anything. */
    static boolean isPossible() {
        return ExternalCommand.run(List.of("id", "-u"), Map.of(), "")
                        .out()
                        .strip()
                        .equals("0")
                && ExternalCommand.run(List.of("sh", "-c", "command -v mount"), Map.of(), "")
                                .exitCode()
                        == 0;
    }

    static SmallDisk mount(Path directory, int mebibytes) {
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        runOrFail("mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m,mode=0700", "actd-e2e", directory.toString());
        return new SmallDisk(directory);
    }

    /** Fills the disk so that only this much space is left. */
    void fill(int mebibytesLeft) {
        try (OutputStream out = Files.newOutputStream(ballast())) {
            byte[] chunk = new byte[MEBIBYTE];
            while (directory.toFile().getUsableSpace() > (long) mebibytesLeft * MEBIBYTE) out.write(chunk);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Frees the space that {@link #fill} took. */
    void free() {
        try {
            Files.delete(ballast());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path ballast() {
        return directory.resolve("ballast");
    }

    @Override
    public void close() {
        runOrFail("umount", directory.toString());
    }

    static void runOrFail(String... args) {
        ExternalCommand.Result result = ExternalCommand.run(List.of(args), Map.of(), "");
        if (result.exitCode() != 0) throw new IllegalStateException(String.join(" ", args) + ": " + result.all());
    }
}
