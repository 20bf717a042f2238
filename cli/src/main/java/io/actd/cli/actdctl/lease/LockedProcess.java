package io.actd.cli.actdctl.lease;

import static java.util.stream.Collectors.joining;

import io.actd.extensions.api.tool.ClientCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Runs a command, and ends it and its descendants before the key of a {@link Session} can pass on. */
final class LockedProcess {
    /** The time from SIGTERM to SIGKILL, if the lease lasts that long. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final long POLL_MILLIS = 20;
    private static final Duration SCAN_INTERVAL = Duration.ofMillis(500);

    private final Session session;
    private final String marker = "ACTD_LOCK_" + UUID.randomUUID().toString().replace("-", "");
    private final ProcessTree tree = new ProcessTree(marker);

    LockedProcess(Session session) {
        this.session = session;
    }

    /**
     * Runs the command until it and its descendants have exited, apart from daemons. Returns its exit status, or
     * nothing if it had to be stopped because the session was interrupted or is ending.
     *
     * @throws IOException if the command cannot be started
     */
    OptionalInt run(ProcessBuilder command) throws IOException, InterruptedException {
        command.environment().put(marker, "1");
        session.inUse().lock();
        try (var watchdog = new Watchdog(marker)) {
            if (mustStop()) return OptionalInt.empty();
            var process = command.start();
            tree.add(process.toHandle());
            boolean completed = false;
            try {
                completed = awaitCommand(process, watchdog) && awaitDescendants(watchdog);
            } finally {
                if (!completed) stop(watchdog);
            }
            return completed ? OptionalInt.of(process.exitValue()) : OptionalInt.empty();
        } finally {
            session.inUse().unlock();
        }
    }

    private boolean mustStop() {
        return session.isInterrupted() || session.isEnding();
    }

    private List<ProcessHandle> scan(Watchdog watchdog) {
        var running = tree.scan();
        watchdog.report(running);
        return running;
    }

    private boolean awaitCommand(Process process, Watchdog watchdog) throws InterruptedException {
        while (process.isAlive() && !mustStop()) {
            scan(watchdog);
            long start = System.nanoTime();
            while (isWithin(SCAN_INTERVAL, start) && !mustStop()) {
                if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) break;
            }
        }
        return !mustStop();
    }

    /** They may still be doing the command's work, so they keep the lock. */
    private boolean awaitDescendants(Watchdog watchdog) throws InterruptedException {
        for (int scans = 0; !mustStop(); scans++) {
            var left = scan(watchdog).stream()
                    .filter(process -> !ProcessTree.isDetached(process))
                    .toList();
            if (left.isEmpty()) return true;
            if (scans == 1) {
                ClientCommand.printError("The command has exited. The lock is held until its other processes have too: "
                        + left.stream().map(each -> Long.toString(each.pid())).collect(joining(" ")));
            }
            long start = System.nanoTime();
            while (isWithin(SCAN_INTERVAL, start) && !mustStop()) Thread.sleep(POLL_MILLIS);
        }
        return false;
    }

    private void stop(Watchdog watchdog) throws InterruptedException {
        try {
            long start = System.nanoTime();
            if (!session.isOver()) scan(watchdog).forEach(ProcessHandle::destroy);
            while (isWithin(GRACE, start)
                    && !session.isOver()
                    && !scan(watchdog).isEmpty()) {
                Thread.sleep(POLL_MILLIS);
            }
        } finally {
            tree.kill();
        }
    }

    private static boolean isWithin(Duration duration, long sinceNanos) {
        return System.nanoTime() - sinceNanos < duration.toNanos();
    }
}
