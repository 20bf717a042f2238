package io.actd.cli.actdctl.lease;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A command and all processes that it has started. Not thread-safe.
 *
 * <p>A process belongs to the tree if a {@link #scan} has seen it below another one of the tree. On Linux it also does
 * if it has inherited a marker in its environment, which finds it after its parent has exited. A process group would be
 * simpler, but a command in a group of its own cannot read the terminal.
 */
final class ProcessTree {
    private static final long KILL_INTERVAL_MILLIS = 10;

    // The positions in /proc/PID/stat, counted from the field after the name of the program.
    private static final int STATE = 0;
    private static final int SESSION = 3;
    private static final int THREADS = 17;

    private final String marker;

    /** Parents come before their children. */
    private final Set<ProcessHandle> known = new LinkedHashSet<>();

    /** @param marker the name of an environment variable that only the command and its descendants have */
    ProcessTree(String marker) {
        this.marker = marker;
    }

    void add(ProcessHandle process) {
        known.add(process);
    }

    /** Looks for new processes, and returns all that are running. It reads the list of all processes of the host. */
    List<ProcessHandle> scan() {
        known.removeIf(process -> !isRunning(process));
        var searched = new HashSet<ProcessHandle>();
        addDescendants(searched);
        ProcessHandle.allProcesses().filter(this::hasMarker).forEach(known::add);
        addDescendants(searched);
        return known.stream().filter(ProcessTree::isRunning).toList();
    }

    private void addDescendants(Set<ProcessHandle> searched) {
        for (var process : List.copyOf(known)) {
            if (!searched.add(process)) continue;
            var descendants = process.descendants().toList();
            searched.addAll(descendants);
            known.addAll(descendants);
        }
    }

    /** Sends SIGKILL until no process is left. It waits for those that this user may not signal. */
    void kill() throws InterruptedException {
        for (var running = scan(); !running.isEmpty(); running = scan()) {
            running.forEach(ProcessHandle::destroyForcibly);
            Thread.sleep(KILL_INTERVAL_MILLIS);
        }
    }

    /** Returns whether a process has left the session of this one, as a daemon does. Only Linux tells that. */
    static boolean isDetached(ProcessHandle process) {
        var other = stat(process);
        var own = stat(ProcessHandle.current());
        return !other.isEmpty() && !own.isEmpty() && !other.get(SESSION).equals(own.get(SESSION));
    }

    /** The JDK counts a zombie as alive, and in a container nobody may ever reap it. */
    private static boolean isRunning(ProcessHandle process) {
        var stat = stat(process);
        boolean zombie = !stat.isEmpty()
                && stat.get(STATE).equals("Z")
                && stat.get(THREADS).equals("1");
        return !zombie && process.isAlive();
    }

    private boolean hasMarker(ProcessHandle process) {
        return ("\0" + read(process, "environ")).contains("\0" + marker + "=");
    }

    private static List<String> stat(ProcessHandle process) {
        var text = read(process, "stat");
        return text.isEmpty()
                ? List.of()
                : List.of(text.substring(text.lastIndexOf(')') + 2).split(" "));
    }

    /**
     * Returns an empty text if the process has exited, belongs to another user, or runs on another system than Linux.
     */
    private static String read(ProcessHandle process, String file) {
        try {
            var bytes = Files.readAllBytes(Path.of("/proc", Long.toString(process.pid()), file));
            return new String(bytes, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }
}
