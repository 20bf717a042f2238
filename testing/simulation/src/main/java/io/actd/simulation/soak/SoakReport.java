package io.actd.simulation.soak;

import java.io.IOException;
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

/** Updates {@code docs/design/test-results.md}, whose table counts the test runs and faults of one commit. Thread-safe. */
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

    static final String KILLED = "killed";

    private static final Pattern ROW = Pattern.compile("\\| ([^|]+) \\| ([\\d ]*) \\| ([\\d ]*) \\|");
    private static final String LAST = "Last run: ";

    private static final Pattern COMMIT = Pattern.compile("(?m)^" + LAST + ".*, commit ([^,]+),");

    private final Path page;
    private final Checkout checkout;
    private final String commit;
    private final boolean committed;
    /** Whether the table counts other sources. The first run then replaces it. */
    private boolean outdated;

    /** @param project the project's directory */
    SoakReport(Path project) throws IOException {
        this.page = project.resolve("docs/design/test-results.md");
        this.checkout = new Checkout(project);
        var recorded = COMMIT.matcher(Files.readString(page))
                .results()
                .map(match -> match.group(1))
                .findFirst();
        this.outdated = recorded.isPresent() && !checkout.hasSourcesOf(recorded.get());
        this.commit = recorded.isEmpty() || outdated ? checkout.commit() : recorded.get();
        this.committed = checkout.hasSourcesOf(commit);
    }

    /** Returns the number in a row, for the current sources. */
    synchronized long total(Environment environment, String what) throws IOException {
        return lines().stream()
                .map(ROW::matcher)
                .filter(row -> row.matches() && row.group(1).equals(what))
                .mapToLong(row -> number(row, environment, environment, null))
                .sum();
    }

    private List<String> lines() throws IOException {
        List<String> lines = new ArrayList<>();
        for (var line : Files.readAllLines(page)) {
            var row = ROW.matcher(line);
            if (!outdated || !row.matches()) lines.add(line);
            else if (List.of(RUNS, FAILED).contains(row.group(1))) lines.add(row(row.group(1), 0, 0));
        }
        return lines;
    }

    /**
     * Adds the numbers of a run.
     *
     * @param counts the number for each row; missing rows are added
     * @param seeds the seeds of the run, as text
     * @throws IllegalStateException if the sources have changed since this report was created
     */
    synchronized void add(Environment environment, Map<String, Long> counts, String seeds) throws IOException {
        if (committed && !checkout.hasSourcesOf(commit))
            throw new IllegalStateException("the sources are no longer those of commit " + commit);
        var remaining = new LinkedHashMap<>(counts);
        List<String> lines = new ArrayList<>();
        int end = 0;
        for (var line : lines()) {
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
        outdated = false;
    }

    private static long number(Matcher row, Environment environment, Environment of, @Nullable Long increment) {
        var digits = row.group(of.column).replace(" ", "");
        long before = digits.isEmpty() ? 0 : Long.parseLong(digits);
        return before + (environment == of && increment != null ? increment : 0);
    }

    private static String row(String what, long simulated, long real) {
        return "| %s | %s | %s |".formatted(what, digits(what, simulated), digits(what, real));
    }

    private static String digits(String what, long number) {
        return number == 0 && !what.equals(FAILED)
                ? ""
                : String.format(Locale.ROOT, "%,d", number).replace(',', ' ');
    }

    private String run(String seeds) {
        return "%s, commit %s, %s.".formatted(LocalDate.now(Clock.systemUTC()), commit, seeds);
    }
}
