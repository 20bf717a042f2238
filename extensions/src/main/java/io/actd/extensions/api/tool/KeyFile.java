package io.actd.extensions.api.tool;

import io.actd.extensions.api.SavedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads a file of keys as age does: each line has a key, or is empty, or is a comment that begins with {@code #}. */
final class KeyFile {
    static final String PRIVATE_PREFIX = "AGE-SECRET-KEY-";
    private static final int MAX_BYTES = 1 << 20;

    private KeyFile() {}

    /**
     * Returns the keys, at least one. The file may be a pipe.
     *
     * @throws CommandException if it cannot be read, or has no key
     */
    static List<String> read(String flag, Path file) {
        try (var in = Files.newInputStream(file)) {
            var bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) throw new IOException("it is too large for a file of keys");
            var keys = SavedText.decode(bytes)
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
            if (keys.isEmpty()) throw new IOException("it has no key");
            return keys;
        } catch (IOException e) {
            var reason = CommandRunner.reason(e);
            throw CommandException.error(flag + " " + (reason.startsWith(file + ":") ? reason : file + ": " + reason));
        }
    }
}
