package io.actd.multijvm.damage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.io.Resources;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.wal.WalFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Damages files. Read errors come from a library that the members preload, which needs a C compiler. */
final class FaultyDisk {
    static final int SECTOR_BYTES = 512;
    private static final int COMMAND_NOT_FOUND = 127;

    enum Damage {
        FLIPPED_BIT,
        ZEROED_BLOCK,
        TRUNCATED,
        MISSING,
        UNREADABLE
    }

    /** One byte of a file. */
    record Place(Path file, long offset) {}

    private final Path library;
    private final Path rule;

    /** A hard link to the unreadable file, so that no new file gets its inode. */
    private final Path unreadable;

    FaultyDisk(Path directory) throws IOException {
        library = directory.resolve("faulty-disk.so");
        rule = directory.resolve("rule");
        unreadable = directory.resolve("unreadable");
        var source = Resources.toString(Resources.getResource("faulty-disk.c"), StandardCharsets.UTF_8);
        var compiled = ExternalCommand.run(
                List.of("env", "cc", "-shared", "-fPIC", "-o", library.toString(), "-xc", "-"), Map.of(), source);
        assumeTrue(compiled.exitCode() != COMMAND_NOT_FOUND, "needs a C compiler");
        assertEquals(0, compiled.exitCode(), compiled.all());
    }

    /** The variables with which a member must start. */
    Map<String, String> environment() {
        return Map.of("LD_PRELOAD", library.toString(), "BAD_SECTOR", rule.toString());
    }

    void apply(Damage damage, Place place) throws IOException {
        var file = place.file();
        switch (damage) {
            case FLIPPED_BIT -> WalFile.flip(file, place.offset(), 3);
            case ZEROED_BLOCK -> {
                try (var out = new RandomAccessFile(file.toFile(), "rw")) {
                    out.seek(place.offset() / SECTOR_BYTES * SECTOR_BYTES);
                    out.write(new byte[(int) Math.min(SECTOR_BYTES, out.length() - out.getFilePointer())]);
                }
            }
            case TRUNCATED -> WalFile.truncate(file, place.offset());
            case MISSING -> Files.delete(file);
            case UNREADABLE -> {
                Files.createLink(unreadable, file);
                var inode = Files.getAttribute(file, "unix:dev") + " " + Files.getAttribute(file, "unix:ino");
                Files.createSymbolicLink(rule, Path.of(inode + " " + place.offset()));
            }
        }
    }

    void endReadErrors() throws IOException {
        Files.deleteIfExists(rule);
        Files.deleteIfExists(unreadable);
    }
}
