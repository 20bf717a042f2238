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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members embedded in an application. */
class EmbeddedMemberTest {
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
    @Tag("slow")
    void threeEmbeddedMembers_serveClientsAndReleaseResources() throws Exception {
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
            var end = member.terminated().toCompletableFuture().resultNow();
            assertEquals(Actd.Termination.Kind.STOPPED, end.kind());
        }
        for (var url : urls) new ServerSocket(URI.create(url).getPort()).close();
        for (var url : peers.values()) new ServerSocket(URI.create(url).getPort()).close();
        for (var thread : threads()) {
            if (before.contains(thread) || !isActdThread(thread)) continue;
            thread.join(10_000);
            assertTrue(!thread.isAlive(), "still running: " + thread);
        }
    }

    /** Excludes the shared threads of the JDK and jetcd. */
    private static boolean isActdThread(Thread thread) {
        return !thread.getName()
                .matches("(ForkJoinPool|VirtualThread|Cleaner|CompletableFuture|process"
                        + " reaper|grpc-|vert|jetcd|globalEvent).*");
    }

    @Test
    void invalidFlagOrFailedStart_throwDifferentExceptions() throws Exception {
        assertThrows(IllegalArgumentException.class, () -> Actd.start(Map.of("no-such-flag", "x")));
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var url = "http://127.0.0.1:" + taken.getLocalPort();
            var rejected = assertThrows(StartupException.class, () -> Actd.start(flags("m1", url, "m1=" + url)));
            assertTrue(String.valueOf(rejected.getMessage()).contains("address already in use"), rejected.getMessage());
        }
    }

    @Test
    void runningMember_onlyItsSupervisorKeepsTheJvmRunning() throws Exception {
        var before = threads();
        var peer = "http://127.0.0.1:" + Ports.free();
        try (var member = Actd.start(flags("m1", peer, "m1=" + peer))) {
            var nonDaemon = threads().stream().filter(thread -> !before.contains(thread) && !thread.isDaemon());
            assertEquals(
                    List.of("actd-supervisor"),
                    nonDaemon
                            .map(thread -> thread.getName().replaceAll("-(actd|pekko|scheduler).*", ""))
                            .distinct()
                            .toList());
        }
    }

    @Test
    @Tag("slow")
    void rocksDbMemberRestarts_keepsKeysAndRejectsLevelDb() throws Exception {
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = new HashMap<>(flags("m1", peer, "m1=" + peer));
        flags.put("backend", "rocksdb");
        for (int run = 1; run <= 2; run++) {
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
                assertEquals(run, kv.get(bytes("k")).get().getKvs().getFirst().getVersion());
            }
        }
        flags.put("backend", "leveldb");
        var rejected = assertThrows(StartupException.class, () -> Actd.start(flags));
        assertTrue(rejected.getMessage().contains("--backend=rocksdb"), rejected.getMessage());
    }

    @Test
    @Tag("slow")
    void restartWithMistakesThatEtcdAccepts_serves() throws Exception { // spec OP-32, FM-43
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = new HashMap<>(flags("m1", peer, "m1=" + peer));
        Actd.start(flags).close();
        assertTrue(Files.isRegularFile(dir.resolve("m1/member/snap/db")));
        flags.putAll(Map.of("initial-cluster", "m1", "metrics", "all", "max-txn-ops", "0"));
        try (var member = Actd.start(flags)) {
            assertEquals(1, member.clientUrls().size());
        }
    }

    @Test
    void etcdDataDir_isRejectedAndUnchanged() throws Exception {
        var store = Files.createDirectories(dir.resolve("m1/member/snap")).resolve("db");
        Files.createFile(store);
        var rejected = assertThrows(StartupException.class, () -> Actd.start(flags("m1", FREE, "m1=" + FREE)));
        assertTrue(String.valueOf(rejected.getMessage()).contains("actdutl import"), rejected.getMessage());
        try (var files = Files.walk(dir.resolve("m1"))) {
            assertEquals(4, files.count());
        }
    }

    @Test
    @Tag("slow")
    void separateHttpUrls_clientUrlsServeOnlyGrpc() throws Exception { // spec operations.md §7.1
        var peer = "http://127.0.0.1:" + Ports.free();
        var flags = new HashMap<>(flags("m1", peer, "m1=" + peer));
        var http = "http://127.0.0.1:" + Ports.free();
        flags.put("listen-client-http-urls", http);
        try (var member = Actd.start(flags);
                var client = Client.builder()
                        .endpoints(member.clientUrls().getFirst())
                        .build();
                var httpClient = HttpClient.newHttpClient()) {
            client.getKVClient().put(bytes("k"), bytes("v")).get(60, TimeUnit.SECONDS);
            assertEquals(200, status(httpClient, http + "/version"));
            assertEquals(404, status(httpClient, member.clientUrls().getFirst() + "/version"));
        }
    }

    private static int status(HttpClient httpClient, String url) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url)).build();
        return httpClient.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
}
