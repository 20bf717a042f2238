package io.actd.multijvm.report;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Counts test runs and faults for the totals of {@code testing/soak}. Each line of {@code target/counts} is a name, a
 * tab and a number.
 */
public final class TestCounters {
    private static final Path FILE = Path.of("target", "counts");

    private TestCounters() {}

    /** Adds a number to a row of the totals of {@code testing/soak}. */
    public static synchronized void add(String what, long times) {
        try {
            Files.createDirectories(FILE.getParent());
            Files.writeString(FILE, what + "\t" + times + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds a run in which clients made this many operations. */
    public static void addRun(boolean passed, long operations) {
        add("runs", 1);
        if (!passed) add("failed runs", 1);
        add("operations checked", operations);
    }
}
