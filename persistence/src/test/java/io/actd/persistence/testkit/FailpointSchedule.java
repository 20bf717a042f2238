package io.actd.persistence.testkit;

import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.Failpoints.Action;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/** Arms the failpoints of a member's process that has this module on its class path (docs/design/failpoints.md). */
public final class FailpointSchedule implements Failpoints.Schedule {
    /** Thrown by a failpoint armed with {@code throw}. */
    public static final class FailpointException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public FailpointException(String name) {
            super("failpoint " + name + " reached");
        }
    }

    /** Thrown by a failpoint armed with {@code break}: an error that no actor survives. */
    public static final class FailpointError extends Error {
        private static final long serialVersionUID = 1L;

        public FailpointError(String name) {
            super("failpoint " + name + " reached");
        }
    }

    /** Exit code of a process halted at a failpoint, the same as that of a killed process. */
    private static final int HALT_EXIT_CODE = 137;

    private static final Pattern TERM =
            Pattern.compile("([a-z0-9-]+)=(halt|throw|break|sleep)(?:\\((\\d+)\\))?(?:@(.+))?");

    /** Returns the environment variables that make {@code bin/actd} arm these failpoints. */
    public static Map<String, String> environment(String spec) {
        var classes =
                FailpointSchedule.class.getProtectionDomain().getCodeSource().getLocation();
        return Map.of(
                "ACTD_FAILPOINTS",
                spec,
                "ACTD_CLASSPATH",
                URI.create(classes.toString()).getPath());
    }

    @Override
    public void arm(Failpoints failpoints) {
        arm(failpoints, System.getenv().getOrDefault("ACTD_FAILPOINTS", ""));
    }

    /**
     * Reads the value of {@code ACTD_FAILPOINTS}: a list such as
     * {@code wal-after-sync=halt(3),wal-before-write=sleep(50)}.
     *
     * <p>{@code halt} ends the process at once, without any shutdown work; {@code throw} throws
     * {@link FailpointException}; {@code break} throws {@link FailpointError}; {@code sleep(N)} waits N milliseconds
     * each time. {@code halt(N)}, {@code throw(N)} and {@code break(N)} act from the Nth time on. With {@code @FILE} at
     * its end, a term acts and counts only while that file exists.
     *
     * @throws IllegalArgumentException if a term is none of these
     */
    static Failpoints arm(Failpoints failpoints, String spec) {
        for (var term : spec.split(",", -1)) {
            if (term.isBlank()) continue;
            var m = TERM.matcher(term.strip());
            if (!m.matches()) throw new IllegalArgumentException("not a failpoint: " + term);
            long argument = m.group(3) == null ? 1 : Long.parseLong(m.group(3));
            var action = action(m.group(2), argument);
            failpoints.arm(m.group(1), m.group(4) == null ? action : whileFileExists(Path.of(m.group(4)), action));
        }
        return failpoints;
    }

    private static Action action(String command, long argument) {
        return switch (command) {
            case "halt" -> fromNthHit(argument, name -> Runtime.getRuntime().halt(HALT_EXIT_CODE));
            case "throw" ->
                fromNthHit(argument, name -> {
                    throw new FailpointException(name);
                });
            case "break" ->
                fromNthHit(argument, name -> {
                    throw new FailpointError(name);
                });
            default -> name -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(argument));
        };
    }

    private static Action whileFileExists(Path file, Action action) {
        return name -> {
            if (Files.exists(file)) action.hit(name);
        };
    }

    private static Action fromNthHit(long first, Action action) {
        var times = new AtomicLong();
        return name -> {
            if (times.incrementAndGet() >= first) action.hit(name);
        };
    }
}
