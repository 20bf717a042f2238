package io.actd.multijvm.cluster;

import io.actd.multijvm.server.ServerProcess;
import java.util.Optional;

/** Whether a member was meant to end. A test fails if a member ends by itself, because no test injected that fault. */
final class ExpectedExits {
    static final int TERMINATED = 128 + 15; // spec OP-62
    private static final int LAST_LINES = 20;

    private boolean onPurpose;

    /** The test is about to end the process: from now on it may end. Fails if it has ended already. */
    void mayCome(ServerProcess process) {
        if (!process.isAlive()) {
            throw new AssertionError(told(process, process.awaitExit(), "before it was to end"));
        }
        onPurpose = true;
    }

    /** The process has ended with this status. Fails if the test expected another. */
    void came(ServerProcess process, int status, int expected) {
        if (status != expected) {
            throw new AssertionError(told(process, status, "and not as it was told to"));
        }
    }

    /** From now on the process must run. Fails if it has ended by itself before. */
    void mayNotCome(ServerProcess process) {
        unexpected(process).ifPresent(told -> {
            throw new AssertionError(told);
        });
        onPurpose = false;
    }

    /** The last log lines of a process that ended by itself; empty if it did not, and at every later call. */
    Optional<String> unexpected(ServerProcess process) {
        if (process.isAlive() || onPurpose) {
            return Optional.empty();
        }
        onPurpose = true;
        return Optional.of(told(process, process.awaitExit(), "by itself"));
    }

    /** The process may end at any time; the caller checks that it does, and why. */
    void areAwaited() {
        onPurpose = true;
    }

    private static String told(ServerProcess process, int status, String how) {
        String end = process.log().tail(LAST_LINES);
        return "%s ended with status %d %s:\n%s".formatted(process.config().name(), status, how, end);
    }
}
