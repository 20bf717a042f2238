package io.actd.simulation.soak;

import java.nio.file.Path;
import java.util.List;

/**
 * A set of multi-JVM tests, run once with one seed.
 *
 * @param seed seeds the random requests of the clients; if it is odd, the fault tests use TLS and authentication
 * @param testNames the names of test classes
 * @param scale how many times as long as in {@code ./check} each test runs
 */
record Round(long seed, List<String> testNames, int scale) {

    /** Maven's arguments to run all tests. Failed tests leave their logs in {@code logs}. */
    String arguments(Path logs) {
        return arguments(String.join(",", testNames)) + " -Dkept.logs='" + logs.toAbsolutePath() + "'";
    }

    /** The command that runs one of the tests again. */
    String replayCommand(String testName) {
        return "mvn " + arguments(testName);
    }

    private String arguments(String tests) {
        return """
                -B -q -pl multi-jvm-tests -am verify -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false \
                -Dfailsafe.failIfNoSpecifiedTests=false -Dit.test=%s -Pslow -Dfaults.seed=%d \
                -Dfaults.scale=%d -Dfaults.secure=%b""".formatted(tests, seed, scale, seed % 2 != 0);
    }
}
