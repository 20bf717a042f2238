package io.actd.multijvm.cluster;

import io.actd.multijvm.server.ServerProcess;
import java.util.Optional;

/** Tracks whether a member is expected to exit. A test fails if a member exits without an injected fault. */
final class ExpectedExits {
    private static final int LAST_LINES = 20;

    private boolean exitExpected;

    /** Allows the process to exit, because the test is about to stop it. Fails if it has already exited. */
    void expectExit(ServerProcess process) {
        if (!process.isAlive()) {
            throw new AssertionError(describeExit(process, process.awaitExit(), "before the test stopped it"));
        }
        exitExpected = true;
    }

    /** Fails if the process exited with another status than expected. */
    void assertExitStatus(ServerProcess process, int status, int expected) {
        if (status != expected) {
            throw new AssertionError(describeExit(process, status, "instead of the expected status"));
        }
    }

    /** Requires the process to run from now on. Fails if it has exited unexpectedly before. */
    void expectRunning(ServerProcess process) {
        unexpected(process).ifPresent(message -> {
            throw new AssertionError(message);
        });
        exitExpected = false;
    }

    /** The last log lines of a process that exited unexpectedly; empty if it did not, and on every later call. */
    Optional<String> unexpected(ServerProcess process) {
        if (process.isAlive() || exitExpected) {
            return Optional.empty();
        }
        exitExpected = true;
        return Optional.of(describeExit(process, process.awaitExit(), "unexpectedly"));
    }

    /** Allows the process to exit at any time; the caller checks that it does, and why. */
    void allowExit() {
        exitExpected = true;
    }

    private static String describeExit(ServerProcess process, int status, String how) {
        String end = process.log().tail(LAST_LINES);
        return "%s exited with status %d %s:\n%s".formatted(process.config().name(), status, how, end);
    }
}
