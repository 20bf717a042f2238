package io.actd.multijvm.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.common.base.Joiner;
import com.google.common.collect.Sets;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.kubernetes.KubeApiServer;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.testkit.Etcd;
import io.actd.testkit.Programs;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/tutorials/standby.md}, while kube-apiserver and Patroni use the store. */
@Tag("slow")
class StandbyTutorialIT {
    private static final String PROXY = "127.0.0.10:2379";
    private static final int OBJECTS_PER_COMMAND = TestSize.of(10, 50);

    /** The pause after each run of kubectl, which leaves CPU time for the members that start. */
    private static final Duration COMMAND_INTERVAL = Duration.ofMillis(TestSize.of(500, 0));

    @TempDir
    Path directory;

    private final Set<String> created = ConcurrentHashMap.newKeySet();
    private volatile boolean loads = true;

    @Test
    void takeoverUnderLoad_rebuildsNoCacheAndKeepsThePrimary(@TempDir Path kubernetes, @TempDir Path postgres)
            throws IOException {
        runSection("Start etcd");
        runSection("Put a proxy in front");
        try (var api = new KubeApiServer(kubernetes, "http://" + PROXY);
                var patroni = new Patroni(postgres, PROXY);
                var threads = Executors.newSingleThreadExecutor()) {
            List<String> initializations;
            var primary = patroni.awaitPrimary();
            threads.execute(() -> createObjects(api));
            try {
                awaitObjects();
                initializations = cacheInitializations(api);
                runSection("Start the standby");
                awaitObjects();
                runSection("Take over");
                awaitObjects();
                runSection("Stop etcd");
                awaitObjects();
            } finally {
                loads = false;
            }
            var acknowledged = Set.copyOf(created);
            assertEquals(
                    Set.of(),
                    Sets.difference(
                            acknowledged,
                            Set.copyOf(api.kubectl("get", "configmaps", "--output=name")
                                    .lines()
                                    .toList())));
            patroni.awaitRenewals();
            assertEquals(primary, patroni.awaitPrimary(), patroni::log);
            assertFalse(initializations.isEmpty());
            assertEquals(initializations, cacheInitializations(api));
        }
    }

    private void createObjects(KubeApiServer api) {
        var objects =
                "---\n{apiVersion: v1, kind: ConfigMap, metadata: {generateName: load-}}\n".repeat(OBJECTS_PER_COMMAND);
        while (loads) {
            api.run("kubectl", objects, "create", "--validate=false", "--output=name", "--filename=-")
                    .out()
                    .lines()
                    .forEach(created::add);
            Await.elapse(COMMAND_INTERVAL);
        }
    }

    private void awaitObjects() {
        Await.count("objects", created.size() + 2L * OBJECTS_PER_COMMAND, created::size);
    }

    private static List<String> cacheInitializations(KubeApiServer api) {
        return api.kubectl("get", "--raw=/metrics")
                .lines()
                .filter(line -> line.startsWith("apiserver_watch_cache_initializations_total"))
                .toList();
    }

    private void runSection(String title) throws IOException {
        var section = Files.readString(Path.of("../docs/tutorials/standby.md"))
                .split("\n## " + title + "\n")[1]
                .split("\n## ")[0];
        var path = Joiner.on(':')
                .join(
                        Path.of("../bin").toRealPath(),
                        Path.of(Etcd.binary("etcd")).getParent(),
                        System.getenv("PATH"),
                        Programs.require("haproxy").getParent());
        // The takeover is so slow that the standby refuses a keep-alive of Patroni.
        var environment = new HashMap<>(FailpointSchedule.environment("standby-after-fence=sleep(6000)"));
        environment.putAll(Map.of("PATH", path, "ETCDCTL_COMMAND_TIMEOUT", "2m"));
        var blocks = Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(section)
                .results()
                .toList();
        assertFalse(blocks.isEmpty());
        for (var block : blocks) {
            var result = ExternalCommand.run(
                    List.of("sh", "-ec", "cd " + directory + "\n" + block.group(1)), environment, "");
            assertEquals(0, result.exitCode(), block.group(1) + result.all());
            System.err.println(result.out());
        }
    }

    @AfterEach
    void killServers() throws IOException {
        try (var files = Files.newDirectoryStream(directory, "*.pid")) {
            for (var file : files) {
                ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))
                        .ifPresent(ProcessHandle::destroyForcibly);
            }
        }
    }
}
