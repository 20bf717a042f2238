package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.wal.WalFailpoints;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Injects faults into real members, and waits for their findings. */
@Tag("slow")
class DoctorTest {
    @TempDir
    Path dir;

    private final int[] ports = Ports.free(6);
    private final Map<Integer, Node> nodes = new ConcurrentHashMap<>();
    private final Failpoints failpoints = new Failpoints();
    private final ActdctlRunner ctl = new ActdctlRunner(url(0));

    private record Host(long skewMillis) implements HostProcess, Clock {
        @Override
        public Config overrides() {
            return ConfigFactory.parseString("actd.sample-interval = 200 ms");
        }

        @Override
        public void onExit(NodeExit exit, String reason) {}

        @Override
        public Clock clock() {
            return this;
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long epochMillis() {
            return System.currentTimeMillis() + skewMillis;
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            Clock.system().schedule(delay, task);
        }
    }

    @AfterEach
    void stop() {
        nodes.values().forEach(Node::stop);
    }

    private String url(int index) {
        return "http://127.0.0.1:" + ports[index];
    }

    /** The clock of m2 is ahead. */
    private void start(int count, Map<String, String> more) throws Exception {
        var cluster = IntStream.range(0, count)
                .mapToObj(i -> "m" + i + "=" + url(3 + i))
                .collect(Collectors.joining(","));
        var starts = new ArrayList<Future<?>>();
        try (var threads = Executors.newCachedThreadPool()) {
            IntStream.range(0, count).forEach(i -> {
                var flags = MemberFlags.of("m" + i, dir.resolve("m" + i), url(i), url(3 + i), cluster);
                flags.putAll(more);
                starts.add(threads.submit(() ->
                        nodes.put(i, Node.start(NodeConfig.parse(flags), failpoints, new Host(i == 2 ? 30_000 : 0)))));
            });
        }
        for (var start : starts) start.get();
    }

    private void sees(String... texts) {
        seesWhile(() -> {}, texts);
    }

    private void seesWhile(Runnable action, String... texts) {
        Polling.await(List.of(texts).toString(), Duration.ofSeconds(90), Duration.ofMillis(100), () -> {
            action.run();
            return Optional.of(ctl.run("doctor", "--events=100").out())
                    .filter(out -> Stream.of(texts).allMatch(out::contains));
        });
    }

    @Test
    void noMember_reportsTheEndpoint() {
        var result = ctl.run("doctor", "-w", "json", "--dial-timeout=100ms");
        assertEquals(1, result.exitCode());
        assertTrue(result.out().contains("cannot reach"), result.out());
    }

    @Test
    void healthyMember_getsAStaleBackupASlowDiskAndAFullStore() throws Exception {
        start(1, Map.of("quota-backend-bytes", "4000000"));
        sees("No problems found.", "m0 started", "became the leader");
        assertEquals(0, ctl.run("doctor").exitCode());
        nodes.get(0).member().events().history().backups().onReport(3_600_000);
        sees("[stale-backup]");
        try (var backup = new ContinuousBackup(url(0), "unused", dir.resolve("backup"))) {
            backup.awaitSaved();
            sees("No problems found.", "A snapshot was downloaded");
        }
        failpoints.arm(WalFailpoints.IN_SYNC, name -> LockSupport.parkNanos(300_000_000));
        seesWhile(() -> ctl.run("put", "a", "b"), "[slow-disk]");
        failpoints.disarm(WalFailpoints.IN_SYNC);
        var value = new byte[100_000];
        new Random(1).nextBytes(value);
        seesWhile(
                () -> ctl.run("put", "a", Base64.getEncoder().encodeToString(value)),
                "[store-full]",
                "[no-compaction]",
                "[alarm]",
                "NOSPACE was raised");
        ctl.run("compaction", "2");
        sees("before revision 2 was discarded");
    }

    @Test
    void shortLivedCertificateAndLargeReserve_areReported() throws Exception {
        new TestCa(dir, "ca.crt").issue("m0", "m0", Duration.ofMinutes(10), TestCa.keys("EC", 256), true, "127.0.0.1");
        start(
                1,
                Map.of(
                        "listen-client-urls",
                        url(0) + ",https://127.0.0.1:" + ports[1],
                        "cert-file",
                        dir.resolve("m0.crt").toString(),
                        "key-file",
                        dir.resolve("m0.key").toString(),
                        "disk-reserve-bytes",
                        Long.toString(dir.toFile().getUsableSpace() / 4 * 3)));
        sees("[certificate-expiry]", "--cert-file", "[disk-full]");
    }

    @Test
    void membersStop_causesOutliveThemAndNoQuorumIsNeeded() throws Exception {
        start(3, Map.of("election-timeout", "3000"));
        sees("The clock of m2 differs");
        var all = new ActdctlRunner(url(0) + "," + url(1) + "," + url(2));
        for (var name : List.of("m0", "m1"))
            Polling.await(name + " leads", Duration.ofSeconds(60), () -> Optional.of(all.run("move-leader", name))
                    .filter(result -> result.exitCode() == 0));
        sees("because a client requested it");
        nodes.remove(1).stop();
        sees("m1 handed over, because it was shutting down", "m1 is unreachable");
        nodes.remove(2).stop();
        sees("[no-quorum]");
    }
}
