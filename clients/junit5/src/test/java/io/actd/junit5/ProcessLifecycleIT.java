package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the start and the end of a single process. */
@Tag("slow")
class ProcessLifecycleIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));

    /** Starts a program that only claims to serve clients. Signals and the watchdog treat every program alike. */
    private static Server startImitation(Path dir) throws IOException {
        var program = Files.writeString(dir.resolve("imitation"), """
                #!/bin/sh
                echo serving client traffic
                exec sleep 3600
                """);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        return new EtcdProcess(
                program.toString(),
                Map.of("name", "m1", "data-dir", dir.resolve("m1").toString()),
                pid -> {});
    }

    @Test
    void pausedAndKilled_hasExited(@TempDir Path dir) throws IOException {
        var server = startImitation(dir);
        try {
            server.setPaused(true);
            server.kill();
            assertFalse(server.process().orElseThrow().isAlive());
        } finally {
            server.close();
        }
    }

    @Test
    void startFails_reportsTheLog(@TempDir Path dir) throws IOException {
        var flags = Map.of("name", "m1", "data-dir", dir.resolve("m1").toString(), "election-timeout", "soon");
        try (var launcher = new ServerLauncher(dir)) {
            var failure = assertThrows(IllegalStateException.class, () -> launcher.start(flags, true, pid -> {}));
            assertTrue(
                    failure.toString().matches("(?s).*member m1 did not start.*election-timeout.*"), failure::toString);
        }
    }

    @Test
    void jvmOfTheTestKilled_pausedMemberEnds(@TempDir Path dir) {
        var command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + dir,
                "-Dactd.fullSize=" + TestSize.of(false, true),
                "-cp",
                System.getProperty("java.class.path"),
                ProcessLifecycleIT.class.getName());
        try (var jvm = new ExternalMember(command, Map.of(), dir.resolve("output"))) {
            jvm.log().await("the member is paused", TIMEOUT);
            var started =
                    ProcessHandle.of(jvm.pid()).orElseThrow().descendants().toList();
            try {
                assertEquals(2, started.size(), "the member and its watchdog");
                jvm.signal("KILL");
                for (var process : started) {
                    Polling.await("the end of " + process, TIMEOUT, () -> Optional.of(process)
                            .filter(ProcessLifecycleIT::hasExited));
                }
            } finally {
                started.forEach(ProcessHandle::destroyForcibly);
            }
        }
    }

    /** In a container without an init process, an orphan remains a zombie, which the JDK takes for alive. */
    private static boolean hasExited(ProcessHandle process) {
        try {
            return Files.readString(Path.of("/proc/" + process.pid() + "/status"))
                    .contains("Z (zombie)");
        } catch (IOException gone) {
            return true;
        }
    }

    @ActdTest(processes = true)
    private static final class OneProcess {}

    public static void main(String[] args) throws IOException {
        boolean realMember = TestSize.of(false, true);
        if (realMember) {
            var cluster = new ClusterFactory().start(OneProcess.class.getAnnotation(ActdTest.class));
            cluster.leader().pause();
        } else {
            startImitation(Path.of(System.getProperty("java.io.tmpdir"))).setPaused(true);
        }
        System.out.println("the member is paused");
        System.in.readAllBytes();
    }
}
