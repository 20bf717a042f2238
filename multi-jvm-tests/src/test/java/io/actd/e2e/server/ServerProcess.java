package io.actd.e2e.server;

import io.actd.e2e.client.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A server that can be stopped and started again on the same directory and ports.
 *
 * <p>No process outlives the test JVM: a shutdown hook kills those that still run.
 */
public final class ServerProcess implements AutoCloseable {
    /** The exit code of a process killed by SIGKILL. */
    public static final int KILLED = 128 + 9;

    /** A busy machine may need more. */
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(Integer.getInteger("ready.seconds", 180));

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(30);
    private static final Set<ServerProcess> RUNNING = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(ServerProcess::kill9)));
    }

    private final ServerConfig config;
    private final Path logFile;
    private Process process;
    private LogLines log;

    private ServerProcess(ServerConfig config, Path logFile) {
        this.config = config;
        this.logFile = logFile;
        this.log = LogLines.behind(logFile);
        this.process = launch();
    }

    /** Starts the program without waiting, also for tests in which it must refuse to start. */
    public static ServerProcess launch(ServerConfig config, Path logFile) {
        ServerProcess server = new ServerProcess(config, logFile);
        RUNNING.add(server);
        return server;
    }

    /** Starts the server and returns once it serves clients. */
    public static ServerProcess start(ServerConfig config, Path logFile) {
        return launch(config, logFile).awaitReady();
    }

    private Process launch() {
        try {
            ProcessBuilder builder = new ProcessBuilder(config.commandLine())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile.toFile()));
            builder.environment().putAll(config.environment());
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits for the log line that says that it serves clients. Fails with the last log lines if the process ends first. */
    public ServerProcess awaitReady() {
        Await.until("server ready on " + config.endpoint(), READY_TIMEOUT, () -> {
            if (log.find(ServerProcess::saysReady).isPresent()) {
                return true;
            }
            if (!process.isAlive()) {
                throw new AssertionError("server ended with " + process.exitValue() + ":\n" + log.tail(30));
            }
            return false;
        });
        return this;
    }

    private static boolean saysReady(String line) {
        return line.contains("serving client traffic"); // the last log line of a start, spec OP-31
    }

    /** Starts the stopped server again on its directory and ports, and waits until it is ready. */
    public ServerProcess restart() {
        relaunch();
        return awaitReady();
    }

    /** Starts the stopped server again without waiting. */
    public void relaunch() {
        if (process.isAlive()) {
            throw new IllegalStateException("still running");
        }
        log = LogLines.behind(logFile);
        process = launch();
    }

    /** Kills the process and its children with SIGKILL; returns the exit code. */
    public int kill9() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        return awaitExit();
    }

    /** Stops the process with SIGTERM and waits for its end; returns the exit code. */
    public int terminate() {
        signal("TERM");
        return awaitExit();
    }

    /** Sends a signal by name, such as {@code STOP}, {@code CONT}, {@code INT}. */
    public void signal(String name) {
        try {
            int code = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                    .start()
                    .waitFor();
            if (code != 0) {
                throw new IllegalStateException("kill -" + name + " failed: " + code);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Pauses the process with SIGSTOP; returns once it is paused. */
    public void pause() {
        signal("STOP");
        Await.until("process " + pid() + " is stopped", EXIT_TIMEOUT, this::isStopped);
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

    /** Lets a paused process go on. */
    public void resume() {
        signal("CONT");
    }

    /** Waits for the end of the process; returns its exit code, 128 + n for signal n. */
    public int awaitExit() {
        try {
            if (!process.waitFor(EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("server does not end:\n" + log.tail(30));
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return process.exitValue();
    }

    /** Waits until the server is ready (true) or has ended (false). */
    public boolean awaitReadyOrExit() {
        return Await.value("server ready or ended", READY_TIMEOUT, () -> {
            if (log.find(ServerProcess::saysReady).isPresent()) {
                return Optional.of(true);
            }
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

    /** The flags, the ports and the directory. */
    public ServerConfig config() {
        return config;
    }

    /** {@code host:port} for clients. */
    public String endpoint() {
        return config.endpoint();
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill9();
        }
        RUNNING.remove(this);
    }
}
