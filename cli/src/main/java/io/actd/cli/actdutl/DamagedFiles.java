package io.actd.cli.actdutl;

import io.actd.extensions.api.restore.DataDirBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** Reads files of which some parts may be unreadable. */
final class DamagedFiles {
    private static final int PAGE_BYTES = 4096;

    private DamagedFiles() {}

    /**
     * Returns the entries of a directory whose names match, sorted by the numbers in their names. It need not exist.
     */
    static List<Path> list(Path directory, String namePattern) throws IOException {
        return DataDirBuilder.ENVIRONMENT.disk().list(directory).stream()
                .filter(name -> name.matches(namePattern))
                .sorted(Comparator.comparing(String::length))
                .map(directory::resolve)
                .toList();
    }

    /** Returns a whole file. An unreadable page is filled with ones, because zeros would pass for unused space. */
    static byte[] read(Path path) throws IOException {
        try (var file = DataDirBuilder.ENVIRONMENT.disk().openReadOnly(path)) {
            var bytes = new byte[Math.toIntExact(file.size())];
            for (int at = 0; at < bytes.length; at += PAGE_BYTES) {
                int length = Math.min(PAGE_BYTES, bytes.length - at);
                try {
                    file.readFully(ByteBuffer.wrap(bytes, at, length), at);
                } catch (IOException unreadable) {
                    Arrays.fill(bytes, at, at + length, (byte) -1);
                }
            }
            return bytes;
        }
    }
}
