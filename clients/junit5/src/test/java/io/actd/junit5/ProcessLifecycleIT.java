package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Op;
import io.actd.client.Store;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the start, the clock and the end of a single process. */
@ActdTest(processes = true)
@Tag("slow")
class ProcessLifecycleIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));

    @Test
    void clockAdvanced_leaseExpires(ActdCluster cluster, Store store) {
        try (var session = store.session(Duration.ofHours(1))) {
            store.put(Op.put("hour", "x").withSession(session));
            cluster.advanceClock(Duration.ofHours(2));
            Polling.await("the lease expires", TIMEOUT, () -> Optional.of("hour")
                    .filter(key -> store.get(key).isEmpty()));
        }
    }

    @Test
    void paused_keepsItsStateAndRefusesToAdvanceTheClock(ActdCluster cluster) {
        var state = cluster.administrativeState();
        assertNotEquals("", state);
        cluster.leader().pause();
        assertEquals(state, cluster.administrativeState());
        var failure = assertThrows(IllegalStateException.class, () -> cluster.advanceClock(Duration.ofHours(1)));
        assertTrue(failure.toString().contains("paused"), failure::toString);
    }

    @Test
    void startFails_reportsTheLog(@TempDir Path dir) throws IOException {
        var flags = Map.of("name", "m1", "data-dir", dir.resolve("m1").toString(), "election-timeout", "soon");
        try (var launcher = new ServerLauncher(dir)) {
            var failure = assertThrows(IllegalStateException.class, () -> launcher.start(flags, true));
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

    public static void main(String[] args) throws IOException {
        var cluster = new ClusterFactory().start(ProcessLifecycleIT.class.getAnnotation(ActdTest.class));
        cluster.leader().pause();
        System.out.println("the member is paused");
        System.in.readAllBytes();
    }
}
