package io.actd.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Runs the programs of the operating system. */
final class Commands {
    private Commands() {}

    /** Starts a program whose standard error is merged into its output. */
    static Process start(Object... words) throws IOException {
        return new ProcessBuilder(Arrays.stream(words).map(String::valueOf).toList())
                .redirectErrorStream(true)
                .start();
    }

    /** Returns the output of a program, or throws if it fails. */
    static String run(Object... words) throws IOException {
        var process = start(words);
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.onExit().join().exitValue() != 0) throw new IOException(Arrays.toString(words) + ": " + output);
        return output;
    }
}
