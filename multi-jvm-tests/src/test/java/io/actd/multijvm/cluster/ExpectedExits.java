package io.actd.multijvm.cluster;

import io.actd.multijvm.server.ServerProcess;
import java.util.Optional;

/** Tracks whether a member is expected to exit. A test fails if a member exits without an injected fault. */
final class ExpectedExits {
    static final int TERMINATED = 128 + 15; // spec OP-62
    private static final int LAST_LINES = 20;

    private boolean onPurpose;

    /** Allows the process to exit, because the test is about to stop it. Fails if it has already exited. */
    void mayCome(ServerProcess process) {
        if (!process.isAlive()) {
            throw new AssertionError(told(process, process.awaitExit(), "before the test stopped it"));
        }
        onPurpose = true;
    }

    /** Fails if the process exited with another status than expected. */
    void came(ServerProcess process, int status, int expected) {
        if (status != expected) {
            throw new AssertionError(told(process, status, "instead of the expected status"));
        }
    }

    /** Requires the process to run from now on. Fails if it has exited unexpectedly before. */
    void mayNotCome(ServerProcess process) {
        unexpected(process).ifPresent(told -> {
            throw new AssertionError(told);
        });
        onPurpose = false;
    }

    /** The last log lines of a process that exited unexpectedly; empty if it did not, and on every later call. */
    Optional<String> unexpected(ServerProcess process) {
        if (process.isAlive() || onPurpose) {
            return Optional.empty();
        }
        onPurpose = true;
        return Optional.of(told(process, process.awaitExit(), "unexpectedly"));
    }

    /** Allows the process to exit at any time; the caller checks that it does, and why. */
    void areAwaited() {
        onPurpose = true;
    }

    private static String told(ServerProcess process, int status, String how) {
        String end = process.log().tail(LAST_LINES);
        return "%s exited with status %d %s:\n%s".formatted(process.config().name(), status, how, end);
    }
}
