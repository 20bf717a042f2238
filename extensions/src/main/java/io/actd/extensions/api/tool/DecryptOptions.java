package io.actd.extensions.api.tool;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flag of the commands that can read an encrypted snapshot or backup. */
public final class DecryptOptions {
    @Option(
            names = "--decrypt-with",
            paramLabel = "FILE",
            description = "decrypts with the private keys of age in this file; can be repeated")
    List<Path> files = List.of();

    public boolean isSet() {
        return !files.isEmpty();
    }

    /**
     * Returns the keys; null if the flag is not set. A file may be a pipe, so call this only once.
     *
     * @throws CommandException if a key is invalid, or cannot be read
     */
    public @Nullable PrivateKeys keys() {
        return isSet() ? PrivateKeys.read(files) : null;
    }

    /** Returns the file itself if the flag is not set, and else its decrypted copy in the directory. */
    public Path plainFile(Path file, TempDirectory directory) throws IOException {
        var keys = keys();
        if (keys == null) return file;
        var plain = directory.path().resolve("decrypted");
        keys.decrypt(file, plain);
        return plain;
    }
}
