package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Main;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** If an essential actor fails, the process exits with status 1 and prints the reason, whatever the logging flags. */
@Tag("slow")
class ComponentFailureTest {
    @TempDir
    Path dir;

    /** {@code ActorFailureTest} fails more actors, without a process. */
    static List<String> actors() {
        return TestSize.of(List.of("reachability-monitor"), List.of("lessor", "space-monitor", "reachability-monitor"));
    }

    @ParameterizedTest
    @MethodSource("actors")
    void fatalActorError_exitsAndPrintsReason(String actor) throws Exception {
        var stderr = dir.resolve("stderr");
        var peerUrl = "http://127.0.0.1:" + Ports.free();
        var clientUrl = "http://127.0.0.1:" + Ports.free();
        var builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "--data-dir=" + dir.resolve("data"),
                        "--log-level=fatal",
                        "--listen-management-urls=http://127.0.0.1:" + Ports.free(), // starts Pekko Cluster
                        "--log-outputs=" + dir.resolve("log"),
                        "--listen-peer-urls=" + peerUrl,
                        "--initial-advertise-peer-urls=" + peerUrl,
                        "--initial-cluster=default=" + peerUrl,
                        "--listen-client-urls=" + clientUrl,
                        "--advertise-client-urls=" + clientUrl)
                .redirectError(stderr.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().put("ACTD_FAILPOINTS", "actor-" + actor + "=break(2)");
        var process = builder.start();
        try {
            assertTrue(process.waitFor(5, TimeUnit.MINUTES), "the process is still running");
            assertEquals(1, process.exitValue());
            var text = Files.readString(stderr);
            assertTrue(
                    text.contains("actd: actor " + actor + " terminated: failpoint actor-" + actor + " reached\n"),
                    text);
        } finally {
            process.destroyForcibly();
        }
    }
}
