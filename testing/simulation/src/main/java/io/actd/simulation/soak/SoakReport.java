package io.actd.simulation.soak;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Updates {@code docs/design/test-results.md}, which counts all test runs and faults: each run adds its numbers to the table. */
final class SoakReport {
    /** The kind of a run, which has its own column in the table. */
    enum Environment {
        SIMULATED(2),
        REAL_PROCESSES(3);

        private final int column;

        Environment(int column) {
            this.column = column;
        }
    }

    /** The rows with the number of runs, and of runs that violated an invariant or did not finish. */
    static final String RUNS = "runs";

    static final String FAILED = "failed runs";

    /** The row with the duration of the runs; for simulations, in virtual time. */
    static final String MINUTES = "minutes";

    private static final Pattern ROW = Pattern.compile("\\| ([^|]+) \\| ([\\d ]*) \\| ([\\d ]*) \\|");
    private static final String LAST = "Last run: ";

    private final Path page;

    /** @param project the project's directory */
    SoakReport(Path project) {
        this.page = project.resolve("docs/design/test-results.md");
    }

    /**
     * Adds the numbers of a run.
     *
     * @param counts the number for each row; missing rows are added
     * @param seeds the seeds of the run, as text
     */
    void add(Environment environment, Map<String, Long> counts, String seeds) throws IOException {
        var remaining = new LinkedHashMap<>(counts);
        List<String> lines = new ArrayList<>();
        int end = 0;
        for (var line : Files.readAllLines(page)) {
            var row = ROW.matcher(line);
            if (row.matches()) {
                var increment = remaining.remove(row.group(1));
                lines.add(row(
                        row.group(1),
                        number(row, environment, Environment.SIMULATED, increment),
                        number(row, environment, Environment.REAL_PROCESSES, increment)));
                end = lines.size();
            } else {
                lines.add(line.startsWith(LAST) ? LAST + run(seeds) : line);
            }
        }
        remaining.values().removeIf(count -> count == 0);
        for (var row : remaining.entrySet()) {
            boolean simulated = environment == Environment.SIMULATED;
            lines.add(end++, row(row.getKey(), simulated ? row.getValue() : 0, simulated ? 0 : row.getValue()));
        }
        Files.write(page, lines);
    }

    private static long number(Matcher row, Environment environment, Environment of, @Nullable Long increment) {
        var digits = row.group(of.column).replace(" ", "");
        long before = digits.isEmpty() ? 0 : Long.parseLong(digits);
        return before + (environment == of && increment != null ? increment : 0);
    }

    private static String row(String what, long simulated, long real) {
        return "| %s | %s | %s |".formatted(what, digits(simulated), digits(real));
    }

    private static String digits(long number) {
        return number == 0 ? "" : String.format(Locale.ROOT, "%,d", number).replace(',', ' ');
    }

    private static String run(String seeds) throws IOException {
        return "%s, commit %s, %s.".formatted(LocalDate.now(Clock.systemUTC()), commit(), seeds);
    }

    private static String commit() throws IOException {
        var process = new ProcessBuilder("git", "rev-parse", "--short", "HEAD")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (var reader = process.inputReader(StandardCharsets.UTF_8)) {
            var line = reader.readLine();
            return line == null ? "unknown" : line;
        }
    }
}
