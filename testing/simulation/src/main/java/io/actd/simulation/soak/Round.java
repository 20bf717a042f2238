package io.actd.simulation.soak;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A set of multi-JVM tests, run once with one seed.
 *
 * @param seed seeds the random requests of the clients; if it is odd, the fault tests use TLS and authentication
 * @param testNames the names of test classes, and {@link #FAILOVER}
 * @param scale how many times as long as in {@code ./check} each test runs
 */
record Round(long seed, List<String> testNames, int scale) {
    /** Not a test class, but the command that measures how long the cluster has no leader. */
    static final String FAILOVER = "failover";

    private static final int KILLS = 4;

    /** The commands that run all tests, in this order. Failed tests leave their logs in {@code logs}. */
    List<List<String>> commands(Path logs) {
        var commands = new ArrayList<List<String>>();
        var tests = testNames.stream()
                .filter(testName -> !testName.equals(FAILOVER))
                .toList();
        if (!tests.isEmpty()) {
            var maven = new ArrayList<>(maven(String.join(",", tests)));
            maven.add("-Dkept.logs=" + logs.toAbsolutePath());
            commands.add(maven);
        }
        if (testNames.contains(FAILOVER)) commands.add(failover());
        return commands;
    }

    /** The command that runs one of the tests again. */
    String replayCommand(String testName) {
        return String.join(" ", testName.equals(FAILOVER) ? failover() : maven(testName));
    }

    private List<String> maven(String tests) {
        return List.of(
                "mvn",
                "-B",
                "-q",
                "-Dfast",
                "-pl",
                "multi-jvm-tests",
                "-am",
                "verify",
                "-Dtest=none",
                "-Dsurefire.failIfNoSpecifiedTests=false",
                "-Dfailsafe.failIfNoSpecifiedTests=false",
                "-Dit.test=" + tests,
                "-Dexcluded.tags=nothing",
                "-Dfaults.seed=" + seed,
                "-Dfaults.scale=" + scale,
                "-Dfaults.secure=" + (seed % 2 != 0));
    }

    List<String> failover() {
        return List.of(
                "multi-jvm-tests/scripts/measure-failover",
                "--kills",
                Integer.toString(KILLS * scale),
                "--transfers",
                "0");
    }
}
