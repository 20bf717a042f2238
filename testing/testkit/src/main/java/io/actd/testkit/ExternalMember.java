package io.actd.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A process of actd, of etcd or of an application that can be stopped and started again with the same command line.
 *
 * <p>A shutdown hook kills the processes that still run when the test's JVM exits. One that was started
 * {@link #withWatchdog} also ends if that JVM is killed.
 */
public class ExternalMember implements AutoCloseable {
    /** The exit code of a process killed by SIGKILL. */
    public static final int KILLED = 128 + 9;

    /** Can be raised for an overloaded host. */
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(Integer.getInteger("ready.seconds", 180));

    private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(2);

    /**
     * Runs its arguments, and kills that process at the end of standard input. Only the test's JVM holds the other end
     * of that pipe. A third process must do this, because a killed JVM runs no shutdown hook, and a paused member
     * notices nothing. It ignores the signals that a terminal or a build server sends to the whole process group.
     */
    private static final String WITH_WATCHDOG = """
            exec 3<&0
            (trap '' HUP INT QUIT TERM; read -r line <&3; kill -KILL $$) >/dev/null 2>&1 &
            exec "$@" 3<&- </dev/null
            """;

    private static final Set<ExternalMember> RUNNING = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(ExternalMember::kill9)));
    }

    private final ProcessBuilder command;
    private final Path logFile;
    private volatile Process process;
    private volatile LogLines log;
    private volatile boolean paused;

    /**
     * Starts the process without waiting for it to be ready, so it also suits tests in which startup must fail.
     *
     * @param environment variables in addition to those of this JVM
     * @param logFile receives the output of all runs
     */
    @SuppressWarnings("this-escape") // the shutdown hook uses only the fields of this class
    public ExternalMember(List<String> commandLine, Map<String, String> environment, Path logFile) {
        this.command = new ProcessBuilder(commandLine)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile.toFile()));
        this.command.environment().putAll(environment);
        this.logFile = logFile;
        this.log = LogLines.fromEndOf(logFile);
        this.process = launch();
        RUNNING.add(this);
    }

    /** Returns a command line whose process cannot outlive this JVM. It needs a POSIX shell. */
    public static List<String> withWatchdog(List<String> commandLine) {
        return Stream.concat(Stream.of("sh", "-c", WITH_WATCHDOG, "actd-watchdog"), commandLine.stream())
                .toList();
    }

    private Process launch() {
        try {
            return command.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the member logs that it serves clients. Fails with the last log lines if the process exits first. */
    public ExternalMember awaitReady() {
        if (!awaitReadyOrExit()) {
            throw new AssertionError("server exited with " + process.exitValue() + ":\n" + log.tail(30));
        }
        return this;
    }

    private static boolean isReadyLine(String line) {
        return line.contains("serving client traffic"); // the last log line of a start, spec OP-31
    }

    /** Starts the stopped server again without waiting. */
    public void relaunch() {
        if (process.isAlive()) throw new IllegalStateException("still running");
        paused = false;
        log = LogLines.fromEndOf(logFile);
        process = launch();
    }

    /** Starts the stopped process with another command line and other additional variables, without waiting. */
    public void relaunch(List<String> commandLine, Map<String, String> environment) {
        command.command(commandLine);
        command.environment().clear();
        command.environment().putAll(System.getenv());
        command.environment().putAll(environment);
        relaunch();
    }

    /** Kills the process and its children with SIGKILL; returns the exit code. */
    public int kill9() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        return awaitExit();
    }

    /** Stops the process with SIGTERM and waits for it to exit; returns the exit code. */
    public int terminate() {
        signal("TERM");
        return awaitExit();
    }

    /** Sends a signal by name, such as {@code STOP}, {@code CONT}, {@code INT}. */
    public void signal(String name) {
        try {
            int code = new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                    .start()
                    .waitFor();
            if (code != 0) throw new IllegalStateException("kill -" + name + " failed: " + code);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Pauses the process with SIGSTOP. On Linux, returns once it is paused; elsewhere, once the signal is sent. */
    public void pause() {
        signal("STOP");
        paused = true;
        if (!Files.exists(Path.of("/proc/self/stat"))) return;
        Polling.await(
                "process " + pid() + " is stopped",
                EXIT_TIMEOUT,
                () -> isStopped() ? Optional.of(true) : Optional.empty());
    }

    /** Reads the state from Linux' process table, where it comes after the name in parentheses. */
    private boolean isStopped() {
        try {
            String line = Files.readString(Path.of("/proc/" + pid() + "/stat"));
            return line.startsWith("T", line.lastIndexOf(')') + 2);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Resumes a paused process with SIGCONT. */
    public void resume() {
        signal("CONT");
        paused = false;
    }

    /** Whether {@link #pause} has been called, and {@link #resume} has not. */
    public boolean isPaused() {
        return paused;
    }

    /** Waits for the process to exit; returns its exit code, 128 + n for signal n. */
    public int awaitExit() {
        try {
            if (!process.waitFor(EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("server did not exit:\n" + log.tail(30));
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return process.exitValue();
    }

    /** Waits until the server is ready (true) or has exited (false). */
    public boolean awaitReadyOrExit() {
        return Polling.await("server ready or exited, see " + logFile, READY_TIMEOUT, () -> {
            if (log.find(ExternalMember::isReadyLine).isPresent()) return Optional.of(true);
            return process.isAlive() ? Optional.empty() : Optional.of(false);
        });
    }

    /** Whether the process runs. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** The process id of the current or last run. */
    public long pid() {
        return process.pid();
    }

    /** The output of the current or last run. */
    public LogLines log() {
        return log;
    }

    /** The file with the output of all runs. */
    public Path logFile() {
        return logFile;
    }

    @Override
    public void close() {
        if (process.isAlive()) kill9();
        RUNNING.remove(this);
    }
}
