package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.testkit.LogLines;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How {@code bin/actd-cluster} stops its members. {@link ReadmeIT} uses the cluster that it starts. */
@Tag("slow")
class ActdClusterIT {
    private static final List<String> NAMES = List.of("m1", "m2", "m3");
    private static final String SCRIPT =
            Path.of("..", "bin", "actd-cluster").toAbsolutePath().normalize().toString();

    private final List<Process> started = new ArrayList<>();
    private final int[] ports = Ports.free(6);

    @TempDir
    Path dir;

    /** Kills the processes that a failed test left running. */
    @AfterEach
    void stop() {
        for (Process process : started) {
            List<ProcessHandle> descendants = process.descendants().toList();
            process.destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
        }
    }

    @Test
    void portInUse_stopsTheClusterAndNamesTheRemedy() throws Exception {
        try (var other = new ServerSocket(ports[0], 1, InetAddress.getLoopbackAddress())) {
            Process cluster = launch("cluster.log", SCRIPT, "--data", data(), "--ports", allPorts());
            Await.until("the script ends", () -> !cluster.isAlive());
            var log = Files.readString(dir.resolve("cluster.log"));
            assertEquals(1, cluster.exitValue(), log);
            assertTrue(log.contains(other.getLocalPort() + ": bind") && log.contains("ports with --ports"), log);
        }
    }

    @Test
    void killAndSigint_stopTheMembers() throws Exception {
        Assumptions.assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no such script");
        // A test run in the background ignores SIGINT, and its child processes would inherit that.
        Process cluster = launch(
                "cluster.log", "env", "--default-signal=INT,TERM", SCRIPT, "--data", data(), "--ports", allPorts());
        for (String name : NAMES) {
            Await.pollSlowly(name + " runs", () -> Optional.of(status(name))
                    .filter(line -> line.startsWith(name + " is running as ")));
        }

        assertEquals(0, command("kill", "m1").exitCode());
        assertEquals("m1 is down", status("m1"));
        String exit = LogLines.of(dir.resolve("cluster.log")).await("exited with status 137", Await.TIMEOUT);
        assertTrue(exit.startsWith("m1 | "), exit);

        stopWithSigint(cluster);
        for (String name : NAMES) assertEquals(name + " is down", status(name));
    }

    /** Sends SIGINT only to the script, which must stop the members itself. */
    private static void stopWithSigint(Process cluster) throws InterruptedException {
        List<ProcessHandle> descendants = cluster.descendants().toList();
        ExternalCommand.run(List.of("kill", "-INT", Long.toString(cluster.pid())), Map.of(), "");
        assertTrue(cluster.waitFor(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS), "it ends");
        assertEquals(0, cluster.exitValue());
        Await.until("nothing is left", () -> descendants.stream().noneMatch(ProcessHandle::isAlive));
    }

    private String status(String name) {
        return command("status")
                .out()
                .lines()
                .filter(line -> line.startsWith(name))
                .findFirst()
                .orElseThrow();
    }

    private ExternalCommand.Result command(String... args) {
        List<String> line = new ArrayList<>(List.of(SCRIPT, "--data", data()));
        line.addAll(List.of(args));
        return ExternalCommand.run(line, Map.of(), "");
    }

    private Process launch(String log, String... args) throws IOException {
        Process process = new ProcessBuilder(args)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve(log).toFile())
                .start();
        started.add(process);
        return process;
    }

    private String data() {
        return dir.resolve("data").toString();
    }

    private String allPorts() {
        return Arrays.stream(ports).mapToObj(Integer::toString).collect(Collectors.joining(","));
    }
}
