package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemoryBenchmarkTest {
    @TempDir
    Path root;

    @Test
    void steadyGrowth_isReported() {
        var samples = IntStream.range(0, 62).mapToObj(minute -> 240 + minute / 2.0);
        assertEquals(0.5, MemoryBenchmark.finalGrowth(samples.toList()));
    }

    @Test
    void warmUpAndOnePeak_areNoGrowth() {
        var samples = IntStream.range(0, 120).mapToObj(minute -> minute == 119 ? 350 : 200.0 + Math.min(minute, 60));
        assertEquals(0, MemoryBenchmark.finalGrowth(samples.toList()));
    }

    @Test
    void cgroupV1_usesChildOfOwnGroup() throws IOException {
        write("proc/self/cgroup", "4:memory:/job\n1:cpu:/\n0::/\n");
        write("sys/fs/cgroup/memory/job/cgroup.procs", "1\n");
        var group = MemoryCgroup.findParent(root).createChild("m", 384);
        write("sys/fs/cgroup/memory/job/m/memory.stat", "cache 4096\nrss 2097152\nrss_huge 0\n");
        assertEquals("384M", Files.readString(group.directory().resolve("memory.limit_in_bytes")));
        assertEquals(2, group.anonymousMib());
    }

    @Test
    void cgroupV2_usesNearestAncestorWithController() throws IOException {
        write("proc/self/cgroup", "0::/slice/scope\n");
        write("sys/fs/cgroup/slice/scope/cgroup.subtree_control", "");
        write("sys/fs/cgroup/slice/cgroup.subtree_control", "cpu memory pids\n");
        var group = MemoryCgroup.findParent(root).createChild("m", 384);
        write("sys/fs/cgroup/slice/m/memory.stat", "anon 2097152\nfile 4096\n");
        assertEquals("384M", Files.readString(group.directory().resolve("memory.max")));
        assertEquals(2, group.anonymousMib());
    }

    @Test
    void cgroupV2WithoutController_fails() throws IOException {
        write("proc/self/cgroup", "0::/\n");
        write("sys/fs/cgroup/cgroup.subtree_control", "cpu\n");
        assertThrows(IOException.class, () -> MemoryCgroup.findParent(root));
    }

    private void write(String file, String content) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), content);
    }
}
