package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.testkit.Etcd;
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
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code bin/actd-cluster} as in the README: the leader is killed while a client writes and another client watches. */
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
    void leaderKilled_writesContinueAndWatchMissesNothing() throws Exception {
        Assumptions.assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no such script");
        // A test run in the background ignores SIGINT, and its child processes would inherit that.
        Process cluster = launch(
                "cluster.log", "env", "--default-signal=INT,TERM", SCRIPT, "--data", data(), "--ports", allPorts());
        List<String> all = endpoints();
        Await.until("all serve", () -> etcdctl(all, "endpoint", "health").exitCode() == 0);
        for (String name : NAMES) assertTrue(status(name).startsWith(name + " is running as "));
        int index = leader(all);
        String leader = NAMES.get(index);
        List<String> others = new ArrayList<>(all);
        others.remove(index);

        launch(
                "watch.log",
                Etcd.binary("etcdctl"),
                "--endpoints",
                String.join(",", all),
                "watch",
                "--prefix",
                "key",
                "-w=fields");
        LogLines watched = LogLines.of(dir.resolve("watch.log"));
        Await.until("the watch is there", () -> {
            etcdctl(all, "put", "key", "first");
            return watched.find(line -> line.contains("\"first\"")).isPresent();
        });
        put(all, "key1");
        assertEquals(0, command("kill", leader).exitCode());
        assertEquals(leader + " is down", status(leader));
        for (int i = 2; i < 20; i++) put(others, "key" + i);
        assertEquals(0, command("start", leader).exitCode());
        Await.until(
                "it reads what it missed",
                () -> etcdctl(List.of(all.get(index)), "get", "key19").out().equals("key19\nv\n"));
        assertTrue(command("start", leader).all().contains(leader + " is already running"));
        watched.await("\"key19\"", Await.TIMEOUT);
        List<Long> revisions = watched.all().stream()
                .filter(line -> line.startsWith("\"ModRevision\" : "))
                .map(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .toList();
        assertEquals(
                LongStream.rangeClosed(revisions.get(0), revisions.get(revisions.size() - 1))
                        .boxed()
                        .toList(),
                revisions,
                "every revision once");
        Await.until("equal hashes", () -> haveEqualHashes(all));

        stopWithSigint(cluster);
        for (String name : NAMES) assertEquals(name + " is down", status(name));
        LogLines clusterLog = LogLines.of(dir.resolve("cluster.log"));
        assertTrue(clusterLog
                .find(line -> line.startsWith(leader + " | ") && line.contains("exited with status 137"))
                .isPresent());
    }

    /** Sends SIGINT only to the script, which must stop the members itself. */
    private static void stopWithSigint(Process cluster) throws InterruptedException {
        List<ProcessHandle> descendants = cluster.descendants().toList();
        ExternalCommand.run(List.of("kill", "-INT", Long.toString(cluster.pid())), Map.of(), "");
        assertTrue(cluster.waitFor(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS), "it ends");
        assertEquals(0, cluster.exitValue());
        Await.until("nothing is left", () -> descendants.stream().noneMatch(ProcessHandle::isAlive));
    }

    /** Puts the key; tries again until it succeeds. */
    private static void put(List<String> endpoints, String key) {
        Await.until(key + " is put", () -> etcdctl(endpoints, "put", key, "v").exitCode() == 0);
    }

    private static boolean haveEqualHashes(List<String> endpoints) {
        List<String> hashes = etcdctl(endpoints, "endpoint", "hashkv")
                .out()
                .lines()
                .map(line -> line.substring(line.indexOf(", ")))
                .toList();
        return hashes.size() == endpoints.size() && hashes.stream().distinct().count() == 1;
    }

    private static int leader(List<String> endpoints) {
        return Await.value("a leader", () -> {
            List<String> lines =
                    etcdctl(endpoints, "endpoint", "status").out().lines().toList();
            return IntStream.range(0, lines.size())
                    .filter(i -> lines.size() == endpoints.size())
                    .filter(i -> lines.get(i).contains(", true, false, "))
                    .boxed()
                    .findFirst();
        });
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

    private static ExternalCommand.Result etcdctl(List<String> endpoints, String... args) {
        List<String> line =
                new ArrayList<>(List.of(Etcd.binary("etcdctl"), "--endpoints", String.join(",", endpoints)));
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

    private List<String> endpoints() {
        return IntStream.of(0, 2, 4).mapToObj(i -> "127.0.0.1:" + ports[i]).toList();
    }

    private String allPorts() {
        return Arrays.stream(ports).mapToObj(Integer::toString).collect(Collectors.joining(","));
    }
}
