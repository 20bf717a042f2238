package io.actd.cli.actdctl.lease;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * A second process that kills a {@link ProcessTree} if this one dies, for example by SIGKILL. It is a shell that reads
 * a pipe, and runs {@link #main} only when the pipe ends.
 */
final class Watchdog implements AutoCloseable {
    /** It ignores the signals that reach the whole process group. The last line names the known processes. */
    private static final String SCRIPT =
            "trap '' HUP INT QUIT TERM; while read -r line; do known=$line; done; exec \"$@\" \"$known\"";

    private final Process shell;
    private List<ProcessHandle> reported = List.of();

    /** Starts the watchdog of the tree with this marker. */
    Watchdog(String marker) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var classPath = System.getProperty("java.class.path");
        shell = new ProcessBuilder(
                        "/bin/sh",
                        "-c",
                        SCRIPT,
                        "sh",
                        java,
                        "-Xmx64m",
                        "-cp",
                        classPath,
                        Watchdog.class.getName(),
                        marker)
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.DISCARD)
                .start();
    }

    /** Tells the watchdog which processes are running, because it cannot find all of them by the marker. */
    void report(List<ProcessHandle> running) {
        if (running.equals(reported)) return;
        reported = running;
        var line = running.stream().map(Watchdog::name).collect(joining(" ", "", "\n"));
        try {
            shell.getOutputStream().write(line.getBytes(StandardCharsets.US_ASCII));
            shell.getOutputStream().flush();
        } catch (IOException e) {
            // Somebody has killed the watchdog. This process still supervises the command.
        }
    }

    /** Includes the time of the start, because the system reuses process IDs. */
    private static String name(ProcessHandle process) {
        return process.pid() + "@"
                + process.info().startInstant().map(Instant::toEpochMilli).orElse(0L);
    }

    /** Ends the watchdog, and leaves the tree alone. */
    @Override
    public void close() {
        shell.destroyForcibly();
    }

    /** Kills a tree. The arguments are its marker and the last report. */
    public static void main(String[] args) throws InterruptedException {
        var tree = new ProcessTree(args[0]);
        for (var name : args[1].split(" ", -1)) {
            if (name.isEmpty()) continue;
            ProcessHandle.of(Long.parseLong(name.substring(0, name.indexOf('@'))))
                    .filter(process -> name(process).equals(name))
                    .ifPresent(tree::add);
        }
        tree.kill();
    }
}
