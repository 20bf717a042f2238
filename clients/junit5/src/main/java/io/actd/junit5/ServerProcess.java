package io.actd.junit5;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A member in a child process, which signals kill and pause. Not thread-safe: its {@link ActdMember} guards it. */
abstract class ServerProcess implements Server {
    private static final int REPORTED_LINES = 100;

    private final String description;
    private final ExternalMember child;
    private final Optional<ProcessHandle> handle;

    /**
     * Starts the program with the flags as further arguments, and returns when it serves clients.
     *
     * @param onLaunch gets the process ID before the member connects to its peers
     * @throws IllegalStateException with the end of the log, if it exits or the wait times out
     */
    ServerProcess(
            List<String> program, Map<String, String> environment, Map<String, String> flags, LongConsumer onLaunch) {
        var command = new ArrayList<>(program);
        command.addAll(MemberFlags.arguments(flags));
        description = "member " + flags.get("name");
        child = Processes.launch(command, environment, logFile(flags));
        onLaunch.accept(child.pid());
        handle = ProcessHandle.of(child.pid());
        try {
            if (!child.awaitReadyOrExit()) throw abort("did not start, and exited with " + child.awaitExit(), null);
        } catch (AssertionError timeout) {
            throw abort("did not start in time; it needs a quorum to do so", timeout);
        }
    }

    /** The file with the output of all runs of the member with these flags. */
    static Path logFile(Map<String, String> flags) {
        return Path.of(flags.get("data-dir") + ".log");
    }

    /** Kills the process, and returns an exception with the end of its log. */
    final IllegalStateException abort(String problem, @Nullable Throwable cause) {
        child.close();
        return new IllegalStateException(withLog(problem), cause);
    }

    private String withLog(String problem) {
        return description + " " + problem + ". Its log ends with:\n"
                + child.log().tail(REPORTED_LINES);
    }

    /** Asks the operating system, because a {@link Process} learns of its exit a little later. */
    private boolean isAlive() {
        return handle.filter(ProcessHandle::isAlive).isPresent();
    }

    /** Whether the process is neither paused nor dead. */
    final boolean canRespond() {
        return isAlive() && !child.isPaused();
    }

    @Override
    public final Optional<ProcessHandle> process() {
        return handle;
    }

    @Override
    public void setPaused(boolean paused) {
        if (!isAlive() || paused == child.isPaused()) return;
        if (paused) child.pause();
        else child.resume();
    }

    @Override
    public final void kill() {
        if (isAlive()) child.kill9();
        else System.err.println(withLog("has exited unexpectedly with " + child.awaitExit()));
    }

    @Override
    public final void stop() {
        setPaused(false);
        if (isAlive()) child.terminate();
        close();
    }

    @Override
    public void close() {
        child.close();
        if (System.getProperty("actd.log") == null) return;
        for (var line : child.log().all()) System.out.println(description + " | " + line);
    }
}
