package io.actd.multijvm.standby;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Joiner;
import com.google.common.collect.Sets;
import com.google.common.io.Closer;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.kubernetes.KubeApiServer;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.testkit.Etcd;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/tutorials/standby.md}, while kube-apiserver and Patroni use the store. */
@Tag("slow")
class StandbyTutorialIT {
    private static final List<String> ETCD = List.of("127.0.0.11:2379", "127.0.0.12:2379", "127.0.0.13:2379");
    private static final List<String> ACTD = List.of("127.0.0.21:2379", "127.0.0.22:2379", "127.0.0.23:2379");
    private static final String CACHE_INITIALIZATIONS = "apiserver_watch_cache_initializations_total";
    private static final int OBJECTS_PER_COMMAND = TestSize.of(10, 50);

    /** The pause after each run of kubectl, which leaves CPU time for the members that start. */
    private static final Duration COMMAND_INTERVAL = Duration.ofMillis(TestSize.of(500, 0));

    /** The API servers that use etcd until the clients have moved. The one that uses the standby always runs. */
    private static final int OLD_API_SERVERS = TestSize.of(0, 1);

    @TempDir
    Path directory;

    private final Set<String> created = ConcurrentHashMap.newKeySet();

    @Test
    void clientsMoveUnderLoadAndTheStandbyTakesOver_noCallFails(
            @TempDir Path before, @TempDir Path after, @TempDir Path postgres) throws IOException {
        runSection("Start etcd");
        runSection("Start the standby");
        try (var patroni = new Patroni(postgres, ETCD.getFirst());
                var lockers = new Lockers();
                var oldApis = Closer.create()) {
            for (int i = 0; i < OLD_API_SERVERS; i++) {
                var oldApi = new KubeApiServer(before, urls(ETCD));
                oldApis.register(oldApi::close);
                oldApis.register(new Load(oldApi)::stop);
            }
            var primary = patroni.awaitPrimary();
            var oldLocker = lockers.start(ETCD.getLast());
            runSection("Move the clients");
            lockers.start(ACTD.getFirst());
            var patroniMoved = CompletableFuture.runAsync(
                    () -> assertDoesNotThrow(() -> patroni.moveTo(ACTD.getFirst())), Thread.ofVirtual()::start);
            try (var api = new KubeApiServer(after, urls(ACTD))) {
                patroniMoved.join();
                var load = new Load(api);
                load.awaitObjects();
                lockers.awaitRounds();
                oldApis.close();
                oldLocker.stop();
                lockers.start(ACTD.getLast());
                var counters = counters(api);

                runSection("Take over");
                load.awaitObjects();
                lockers.awaitRounds();
                runSection("Stop etcd");
                load.awaitObjects();
                load.stop();
                var stored = api.kubectl("get", "configmaps", "--output=name")
                        .lines()
                        .toList();
                assertEquals(Set.of(), Sets.difference(created, Set.copyOf(stored)));
                assertTrue(
                        counters.stream().allMatch(line -> line.startsWith(CACHE_INITIALIZATIONS)), counters::toString);
                assertFalse(counters.isEmpty());
                assertEquals(counters, counters(api));
            }
            patroni.awaitRenewals();
            assertEquals(primary, patroni.awaitPrimary(), patroni::log);
            assertFalse(patroni.log().contains("ERROR"), patroni::log);
        }
    }

    private static String urls(List<String> endpoints) {
        return "http://" + String.join(",http://", endpoints);
    }

    /** Creates objects through one API server, until it is stopped or a command fails. */
    private final class Load {
        private final AtomicLong commands = new AtomicLong();
        private final CompletableFuture<Void> ended;
        private volatile boolean runs = true;

        Load(KubeApiServer api) {
            ended = CompletableFuture.runAsync(() -> createObjects(api), Thread.ofVirtual()::start);
        }

        private void createObjects(KubeApiServer api) {
            var objects = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {generateName: load-}}\n"
                    .repeat(OBJECTS_PER_COMMAND);
            for (; runs; commands.incrementAndGet()) {
                var result = api.run("kubectl", objects, "create", "--validate=false", "--output=name", "--filename=-");
                assertEquals(0, result.exitCode(), result.all());
                result.out().lines().forEach(created::add);
                Await.elapse(COMMAND_INTERVAL);
            }
        }

        void awaitObjects() {
            long wanted = commands.get() + 2;
            Await.until("more objects", () -> ended.isDone() || commands.get() >= wanted);
            if (ended.isDone()) ended.join();
        }

        void stop() {
            runs = false;
            ended.join();
        }
    }

    /** Returns how often the API server has built each watch cache, and how many of its calls have failed. */
    private static List<String> counters(KubeApiServer api) {
        return api.kubectl("get", "--raw=/metrics")
                .lines()
                .filter(line -> line.startsWith(CACHE_INITIALIZATIONS) || line.startsWith("etcd_request_errors_total"))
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
                        System.getenv("PATH"));
        // The takeover is so slow that calls of all clients wait for it.
        var environment = new HashMap<>(FailpointSchedule.environment("standby-after-fence=sleep(1000)"));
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
