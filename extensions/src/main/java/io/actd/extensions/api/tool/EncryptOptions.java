package io.actd.extensions.api.tool;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flag of the commands that can encrypt what they save. */
public final class EncryptOptions {
    @Option(
            names = "--encrypt-to",
            paramLabel = "KEY",
            description = "encrypts to this public key of age, or to those in this file; can be repeated")
    List<String> values = List.of();

    /**
     * Returns the keys; null if the flag is not set.
     *
     * @throws CommandException if a key is invalid, or cannot be read
     */
    public @Nullable PublicKeys keys() {
        return values.isEmpty() ? null : PublicKeys.of(values);
    }
}
