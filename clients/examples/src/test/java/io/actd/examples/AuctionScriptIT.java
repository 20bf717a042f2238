package io.actd.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the script of the tutorial. {@link AuctionServiceIT} tests the service that it starts. */
@Tag("slow")
class AuctionScriptIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    /** Otherwise only one node starts, and waits for the others. */
    private static final boolean RUNS_ALL_NODES = TestSize.of(false, true);

    @Test
    void scriptStarted_runsNodesInTheWorkingDirectory(@TempDir Path dir, @TempDir Path logs) throws IOException {
        var command = new ArrayList<>(List.of("sh", "-c", "cd \"$0\" && exec \"$@\"", dir.toString()));
        command.add(Path.of("run-auctions").toAbsolutePath().toString());
        var data = dir.resolve("auctions.etcd");
        if (!RUNS_ALL_NODES) {
            Files.writeString(
                    Files.createDirectory(data).resolve("secret"),
                    UUID.randomUUID().toString());
            command.addAll(List.of("node", "2"));
        }
        var environment = Map.ofEntries(
                Map.entry("AUCTIONS_HOST", ownLoopbackAddress()),
                Map.entry("ACTD_JAVA_HOME", System.getProperty("java.home")),
                Map.entry("JDK_JAVA_OPTIONS", MavenProjects.JVM_OPTIONS),
                Map.entry("ACTD_NO_REBUILD", "1"));
        try (var script = new ExternalMember(command, environment, logs.resolve("output"))) {
            script.log().await(RUNS_ALL_NODES ? "the service is ready" : "waiting for the store", TIMEOUT);
        }
        assertEquals(List.of(data), MavenProjects.list(dir));
    }

    /** The example has fixed ports. */
    private static String ownLoopbackAddress() {
        var random = ThreadLocalRandom.current();
        return "127.%d.%d.1".formatted(random.nextInt(1, 255), random.nextInt(256));
    }
}
