package io.actd.persistence.identity;

import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Reads and writes small UTF-8 files as a whole; blocking I/O. */
public final class TextFiles {
    private TextFiles() {}

    static String read(Disk disk, Path path) {
        return UncheckedIo.get("cannot read " + path, () -> new String(disk.readAll(path), StandardCharsets.UTF_8));
    }

    /** Replaces a file atomically and durably. */
    public static void replace(Environment environment, Path path, String text) {
        var temporary = path.resolveSibling(path.getFileName() + ".tmp");
        UncheckedIo.run("cannot write " + path, () -> {
            environment.disk().createDirectories(path.resolveSibling("."));
            environment.disk().delete(temporary);
            try (var file = environment.disk().open(temporary)) {
                file.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
                file.sync();
            }
            environment.failpoints().hit("disk-identity-before-rename");
            environment.disk().rename(temporary, path);
            environment.failpoints().hit("disk-identity-after-rename-before-dirsync");
            environment.disk().syncDirectory(path.resolveSibling("."));
        });
    }
}
