package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.server.StartupException;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members embedded in an application. */
class ActdTest {
    private static final String FREE = "http://127.0.0.1:0";

    @TempDir
    Path dir;

    private final Map<String, String> peers = new HashMap<>();

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private static Set<Thread> threads() {
        return new HashSet<>(Thread.getAllStackTraces().keySet());
    }

    private Map<String, String> flags(String name, String peer, String cluster) {
        return MemberFlags.of(name, dir.resolve(name), FREE, peer, cluster);
    }

    private List<Actd> startThree() throws Exception {
        for (var name : List.of("m1", "m2", "m3")) peers.put(name, "http://127.0.0.1:" + Ports.free());
        var cluster = String.join(
                ",",
                peers.entrySet().stream()
                        .map(peer -> peer.getKey() + "=" + peer.getValue())
                        .toList());
        var starts = new ArrayList<Callable<Actd>>();
        peers.forEach((name, peer) -> starts.add(() -> Actd.start(flags(name, peer, cluster))));
        var members = new ArrayList<Actd>();
        try (var pool = Executors.newFixedThreadPool(3)) {
            for (var started : pool.invokeAll(starts)) members.add(started.get());
        }
        return members;
    }

    @Test
    void threeMembers_inOneProcess_serveARealClient_andLeaveNothingBehind() throws Exception {
        var before = threads();
        var members = startThree();
        var urls =
                members.stream().flatMap(member -> member.clientUrls().stream()).toList();
        try (var client =
                Client.builder().endpoints(urls.toArray(String[]::new)).build()) {
            client.getKVClient().put(bytes("a"), bytes("1")).get(30, TimeUnit.SECONDS);
            for (var url : urls) {
                try (var other = Client.builder().endpoints(url).build()) {
                    var read = other.getKVClient().get(bytes("a")).get(30, TimeUnit.SECONDS);
                    assertEquals("1", read.getKvs().getFirst().getValue().toString());
                }
            }
        }
        members.forEach(Actd::close);
        for (var member : members) {
            var end = member.ended().toCompletableFuture().get(1, TimeUnit.SECONDS);
            assertEquals(Actd.End.Kind.STOPPED, end.kind());
        }
        for (var url : urls) new ServerSocket(URI.create(url).getPort()).close();
        for (var url : peers.values()) new ServerSocket(URI.create(url).getPort()).close();
        for (var thread : threads()) {
            if (before.contains(thread) || !ours(thread)) continue;
            thread.join(10_000);
            assertTrue(!thread.isAlive(), "still running: " + thread);
        }
    }

    /** Excludes the shared threads of the JDK and jetcd. */
    private static boolean ours(Thread thread) {
        return !thread.getName()
                .matches(
                        "(ForkJoinPool|VirtualThread|Cleaner|CompletableFuture|process reaper|grpc-|vert|jetcd|globalEvent).*");
    }

    @Test
    void wrongFlags_andStartsThatFail_areToldApart() throws Exception {
        assertThrows(IllegalArgumentException.class, () -> Actd.start(Map.of("no-such-flag", "x")));
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var url = "http://127.0.0.1:" + taken.getLocalPort();
            var refused = assertThrows(StartupException.class, () -> Actd.start(flags("m1", url, "m1=" + url)));
            assertTrue(String.valueOf(refused.getMessage()).contains("address already in use"), refused.getMessage());
        }
    }

    @Test
    void runningMember_keepsTheJvmRunningWithOneThread_thatDoesNotDependOnPekko() throws Exception {
        var before = threads();
        var peer = "http://127.0.0.1:" + Ports.free();
        try (var member = Actd.start(flags("m1", peer, "m1=" + peer))) {
            var keepers = threads().stream().filter(thread -> !before.contains(thread) && !thread.isDaemon());
            assertEquals(List.of("actd-lifetime"), keepers.map(Thread::getName).toList());
        }
    }

    @Test
    void memberOnRocksDb_keepsItsKeys_andRefusesTheOtherEngine() throws Exception {
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = new HashMap<>(flags("m1", peer, "m1=" + peer));
        flags.put("backend", "rocksdb");
        for (int life = 1; life <= 2; life++) {
            try (var member = Actd.start(flags);
                    var client = Client.builder()
                            .endpoints(member.clientUrls().getFirst())
                            .build()) {
                var kv = client.getKVClient();
                kv.compact(kv.put(bytes("k"), bytes("v")).get().getHeader().getRevision())
                        .get();
                client.getMaintenanceClient()
                        .defragmentMember(member.clientUrls().getFirst())
                        .get();
                assertEquals(life, kv.get(bytes("k")).get().getKvs().getFirst().getVersion());
            }
        }
        flags.put("backend", "leveldb");
        var refused = assertThrows(StartupException.class, () -> Actd.start(flags));
        assertTrue(refused.getMessage().contains("--backend=rocksdb"), refused.getMessage());
    }

    @Test
    void dataOfEtcd_areLeftAlone() throws Exception {
        var store = Files.createDirectories(dir.resolve("m1/member/snap")).resolve("db");
        Files.createFile(store);
        var refused = assertThrows(StartupException.class, () -> Actd.start(flags("m1", FREE, "m1=" + FREE)));
        assertTrue(String.valueOf(refused.getMessage()).contains("actdutl import"), refused.getMessage());
        try (var files = Files.walk(dir.resolve("m1"))) {
            assertEquals(4, files.count());
        }
    }

    @Test
    void httpHasItsOwnPort_clientUrlsServeGrpcAlone() throws Exception { // spec operations.md §7.1
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = new HashMap<>(flags("m1", peer, "m1=" + peer));
        var http = "http://127.0.0.1:" + Ports.free();
        flags.put("listen-client-http-urls", http);
        try (var member = Actd.start(flags);
                var client = Client.builder()
                        .endpoints(member.clientUrls().getFirst())
                        .build();
                var browser = HttpClient.newHttpClient()) {
            client.getKVClient().put(bytes("k"), bytes("v")).get(10, TimeUnit.SECONDS);
            assertEquals(200, status(browser, http + "/version"));
            assertEquals(404, status(browser, member.clientUrls().getFirst() + "/version"));
        }
    }

    private static int status(HttpClient browser, String url) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url)).build();
        return browser.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
}
