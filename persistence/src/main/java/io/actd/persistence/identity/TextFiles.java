package io.actd.persistence.identity;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Reads and writes small UTF-8 files as a whole; blocking I/O. */
final class TextFiles {
    private TextFiles() {}

    static String read(Disk disk, Path path) {
        try {
            return new String(disk.readAll(path), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + path, e);
        }
    }

    /** Replaces a file atomically and durably. */
    static void replace(Environment environment, Path path, String text) {
        var temporary = path.resolveSibling(path.getFileName() + ".tmp");
        try {
            environment.disk().createDirectories(path.resolveSibling("."));
            environment.disk().delete(temporary);
            try (var file = environment.disk().open(temporary)) {
                file.write(new ByteBuffer[] {ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8))}, 0);
                file.sync();
            }
            environment.failpoints().hit("disk-identity-before-rename");
            environment.disk().rename(temporary, path);
            environment.failpoints().hit("disk-identity-after-rename-before-dirsync");
            environment.disk().syncDirectory(path.resolveSibling("."));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + path, e);
        }
    }
}
