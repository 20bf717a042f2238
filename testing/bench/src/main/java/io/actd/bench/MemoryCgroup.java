package io.actd.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A Linux control group that limits memory, in version 1 or 2 of the interface; see cgroups(7). */
record MemoryCgroup(Path directory, boolean v1) {

    /**
     * Finds the group in which this process can create others. In version 1 that is its own. In version 2, only the
     * root can have both processes and children with limits, so it is the nearest that has the controller enabled.
     *
     * @param root the directory that contains {@code proc} and {@code sys}
     */
    static MemoryCgroup findParent(Path root) throws IOException {
        var mount = root.resolve("sys/fs/cgroup");
        var own = mount;
        for (var line : Files.readAllLines(root.resolve("proc/self/cgroup"))) {
            var fields = line.split(":", 3);
            if (fields[1].equals("memory")) return new MemoryCgroup(mount.resolve("memory" + fields[2]), true);
            if (fields[1].isEmpty()) own = mount.resolve(fields[2].substring(1));
        }
        for (var group = own; group != null && group.startsWith(mount); group = group.getParent()) {
            if (Files.readString(group.resolve("cgroup.subtree_control")).contains("memory")) {
                return new MemoryCgroup(group, false);
            }
        }
        throw new IOException("neither " + own + " nor an ancestor has memory in its cgroup.subtree_control");
    }

    /**
     * Creates a group without swap, which is removed when this JVM exits if its processes have ended. Usually requires
     * root.
     */
    MemoryCgroup createChild(String name, long limitMib) throws IOException {
        var child = Files.createDirectory(directory.resolve(name));
        child.toFile().deleteOnExit(); // after the shutdown hook that kills the members
        Files.writeString(child.resolve(v1 ? "memory.limit_in_bytes" : "memory.max"), limitMib + "M");
        var swap = child.resolve(v1 ? "memory.swappiness" : "memory.swap.max");
        if (Files.exists(swap)) Files.writeString(swap, "0");
        return new MemoryCgroup(child, v1);
    }

    /** Returns a command line that runs the program in this group from its start. Arguments may be appended. */
    List<String> command(String program) {
        return List.of("sh", "-c", "echo $$ >\"$0/cgroup.procs\" && exec \"$@\"", directory.toString(), program);
    }

    /** The memory of the group's processes without the page cache, which the kernel reclaims at the limit. */
    double anonymousMib() throws IOException {
        return read("memory.stat", v1 ? "rss" : "anon") / (double) (1 << 20);
    }

    private long read(String file, String key) throws IOException {
        for (var line : Files.readAllLines(directory.resolve(file))) {
            if (line.startsWith(key + " ")) return Long.parseLong(line.substring(key.length() + 1));
        }
        throw new IOException(directory.resolve(file) + " has no " + key);
    }
}
