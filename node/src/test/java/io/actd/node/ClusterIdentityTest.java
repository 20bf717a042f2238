package io.actd.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.MarkerFile;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Member 0 bootstraps a cluster alone, which then grows. No restart may create a second incarnation of that cluster
 * (docs/operations/lost-disks.md).
 */
class ClusterIdentityTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    Path dir;

    private final int[] ports = Ports.free(6);
    private final List<Actd> started = new CopyOnWriteArrayList<>();
    private final ExecutorService starts = Executors.newCachedThreadPool();
    private boolean peerTls;

    @AfterEach
    void stop() {
        starts.shutdownNow();
        starts.close();
        started.forEach(Actd::close);
    }

    @Test
    @Tag("slow")
    void firstMemberWipedAndNotWrittenTo_rejoins() throws Exception {
        var members = grow(3);
        members.get(1).close();
        members.get(2).close();
        var first = wipeAndStart(members.getFirst());
        assertFalse(has(0, "old"), "no peer is running to report the old cluster");

        startLater(1);
        startLater(2);
        await(() -> has(0, "old"));
        put(0, "new");
        assertTrue(has(1, "new"));
        assertFalse(first.terminated().toCompletableFuture().isDone());
    }

    @Tag("slow")
    @Test
    void firstMemberWipedWhileTlsPeersRun_rejoins() throws Exception {
        peerTls = true;
        var ca = new TestCa(dir, "ca.crt");
        for (int i = 0; i < 3; i++) ca.issue("m" + i, "m" + i, host(i));
        wipeAndStart(grow(3).getFirst());
        await(() -> has(0, "old"));
    }

    @Tag("slow")
    @Test
    void firstMemberWipedAndWrittenTo_stopsAndKeepsItsData() throws Exception {
        var members = grow(3);
        members.get(1).close();
        members.get(2).close();
        var first = wipeAndStart(members.getFirst());
        put(0, "new");

        startLater(1);
        startLater(2);
        var termination = first.terminated().toCompletableFuture().get(TIMEOUT.toSeconds(), SECONDS);
        assertEquals(Actd.Termination.Kind.FAILED, termination.kind());
        assertTrue(
                termination.reason().contains("--initial-cluster=" + cluster(3) + " --initial-cluster-state=existing"),
                termination.reason());
        assertEquals(
                termination.reason(),
                assertThrows(StartupException.class, () -> start(flags(0))).getMessage());

        var kept = Files.move(dir.resolve("m0"), dir.resolve("kept"));
        try (var forced = start(flags(0, "data-dir", kept.toString(), "force-new-cluster", "true"))) {
            assertTrue(has(0, "new"));
            assertTrue(forced.isLeader());
        }
        start(flags(0, "initial-cluster", cluster(3), "initial-cluster-state", "existing"));
        assertTrue(has(0, "old"));
    }

    @Tag("slow")
    @Test
    void closedWhileItWaitsToRejoin_stops() throws Exception {
        var members = grow(2);
        members.getLast().close(); // if it reported the old cluster during the next start, that start would block
        var first = wipeAndStart(members.getFirst());
        startLater(1); // it has no quorum to replace the first member
        await(() -> !first.isLeader());
        first.close();
        assertEquals(
                Actd.Termination.Kind.STOPPED,
                first.terminated()
                        .toCompletableFuture()
                        .get(TIMEOUT.toSeconds(), SECONDS)
                        .kind());
        new ServerSocket(ports[0]).close();
    }

    @Test
    @Tag("slow")
    void restoredAsSingleMember_rejectsThreeMemberFlagsUntilItHasServed() throws Exception {
        start(flags(0)).close();
        var environment = new Environment(Clock.system(), new SystemDisk(), new Random(), new Failpoints());
        var restored = new MarkerFile.Members("default", Map.of("default", List.of("http://localhost:2380")));
        MarkerFile.RESTORED.write(environment, dir.resolve("m0"), restored);
        var three = flags(0, "initial-cluster", cluster(3));

        var rejected = assertThrows(StartupException.class, () -> start(three)).getMessage();
        var needed = "--name=m0 --initial-cluster=" + cluster(3) + " --initial-advertise-peer-urls=" + peerUrl(0);
        assertTrue(String.valueOf(rejected).contains(needed), rejected);
        start(flags(0)).close();
        assertTrue(start(three).isLeader());
    }

    private List<Actd> grow(int size) throws Exception {
        start(flags(0));
        for (int i = 1; i < size; i++) {
            var url = URI.create(peerUrl(i));
            call(0, client -> client.getClusterClient().addMember(List.of(url)));
            start(flags(i));
        }
        put(0, "old");
        return List.copyOf(started);
    }

    private Actd wipeAndStart(Actd first) throws Exception {
        first.close();
        Files.move(dir.resolve("m0"), dir.resolve("lost"));
        return start(flags(0));
    }

    private Actd start(Map<String, String> flags) throws StartupException {
        var member = Actd.start(flags);
        started.add(member);
        return member;
    }

    private void startLater(int member) {
        Future<Actd> unused = starts.submit(() -> start(flags(member)));
    }

    /** Returns the flags of the member's first start, plus {@code more} as alternating names and values. */
    private Map<String, String> flags(int member, String... more) {
        var flags = MemberFlags.of(
                "m" + member, dir.resolve("m" + member), clientUrl(member), peerUrl(member), cluster(member + 1));
        flags.put("initial-cluster-state", member == 0 ? "new" : "existing");
        flags.put("strict-reconfig-check", "false");
        if (peerTls) {
            flags.put("peer-cert-file", dir.resolve("m" + member + ".crt").toString());
            flags.put("peer-key-file", dir.resolve("m" + member + ".key").toString());
            flags.put("peer-trusted-ca-file", dir.resolve("ca.crt").toString());
            flags.put("peer-client-cert-auth", "true");
        }
        for (int i = 0; i < more.length; i += 2) flags.put(more[i], more[i + 1]);
        return flags;
    }

    private String cluster(int size) {
        return IntStream.range(0, size)
                .mapToObj(i -> "m" + i + "=" + peerUrl(i))
                .collect(Collectors.joining(","));
    }

    private String host(int member) {
        return "127.0.0." + (peerTls ? member + 1 : 1);
    }

    private String peerUrl(int member) {
        return (peerTls ? "https://" : "http://") + host(member) + ":" + ports[member];
    }

    private String clientUrl(int member) {
        return "http://127.0.0.1:" + ports[3 + member];
    }

    private void put(int member, String key) throws Exception {
        call(member, client -> client.getKVClient().put(ByteSequence.from(key, UTF_8), ByteSequence.EMPTY));
    }

    private boolean has(int member, String key) throws Exception {
        return call(member, client -> client.getKVClient().get(ByteSequence.from(key, UTF_8)))
                        .getCount()
                == 1;
    }

    /** Repeats the request until it succeeds. */
    private <T> T call(int member, Function<Client, CompletableFuture<T>> request) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try (var client = Client.builder().endpoints(clientUrl(member)).build()) {
                return request.apply(client).get(5, SECONDS);
            } catch (ExecutionException | TimeoutException e) {
                if (System.nanoTime() - deadline > 0) throw e;
            }
        }
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.call()) {
            assertTrue(System.nanoTime() - deadline < 0, "timed out");
            LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
        }
    }
}
