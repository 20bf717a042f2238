package io.actd.testkit;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** Finds the other programs that tests run against actd. {@code ./check --ci} installs them. */
public final class Programs {
    private Programs() {}

    /**
     * The path of a program in {@code ACTD_TEST_PATH}, where {@code ./check} keeps pinned versions, on the PATH or in
     * {@code /usr/sbin}. Skips the calling test if there is none.
     */
    public static Path require(String name) {
        return Stream.of(System.getenv("ACTD_TEST_PATH"), System.getenv("PATH"), "/usr/sbin")
                .filter(Objects::nonNull)
                .flatMap(path -> Arrays.stream(path.split(File.pathSeparator)))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseGet(() -> Assumptions.abort(name + " is not installed"));
    }
}
