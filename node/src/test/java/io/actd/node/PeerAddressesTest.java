package io.actd.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.persistence.environment.Failpoints;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestCa;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members find each other by member ID and membership, in the address set-ups that etcd supports. */
class PeerAddressesTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    Path dir;

    private final int[] ports = Ports.free(4);
    private final Map<Integer, Map<String, String>> flags = new HashMap<>();
    private final Map<Integer, Node> nodes = new ConcurrentHashMap<>();
    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final ExecutorService starts = Executors.newCachedThreadPool();
    private Config overrides = ConfigFactory.empty();

    @AfterEach
    void stop() {
        starts.shutdownNow();
        starts.close();
        nodes.values().forEach(Node::stop);
        assertEquals(List.of(), failures);
    }

    @Test
    @Tag("slow")
    void tlsRestartWithoutInitialFlags_servesAndCanBeJoined() throws Exception {
        issueCertificates("127.0.0.1", "127.0.0.1");
        bootstrap(url("https", 0));
        nodes.remove(0).stop();
        flags(0).keySet().removeIf(flag -> flag.startsWith("initial-"));
        var management = "http://127.0.0.1:" + Ports.free();
        flags(0).put("listen-management-urls", management);
        start(0);
        add(1, url("https", 1), 0);
        put(1);
        awaitInPekkoCluster(management, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    @Tag("slow")
    void membersWithASecret_replicateAndGossip(String scheme) throws Exception {
        var secret = Files.writeString(dir.resolve("secret"), "s".repeat(32) + "\n");
        if (scheme.equals("https")) issueCertificates("127.0.0.1", "127.0.0.1");
        for (int i = 0; i < 2; i++) flags(i).put("peer-secret-file", secret.toString());
        var management = "http://127.0.0.1:" + Ports.free();
        flags(0).put("listen-management-urls", management);
        bootstrap(url(scheme, 0), url(scheme, 1));
        put(1);
        awaitInPekkoCluster(management, 1);
        try (var artery = new Socket("127.0.0.1", ports[0])) {
            artery.setSoTimeout((int) TIMEOUT.toMillis());
            artery.getOutputStream().write("PEKK\1".getBytes(UTF_8));
            assertDoesNotThrow(artery.getInputStream()::readAllBytes, "relayed without the secret");
        }
    }

    private void awaitInPekkoCluster(String management, int member) throws Exception {
        await(() -> get(management + "/cluster/members/actd@127.0.0.1:" + ports[member])
                .body()
                .matches(".*\"gossip\":\"(Joining|WeaklyUp|Up)\".*"));
    }

    private static HttpResponse<String> get(String url) throws Exception {
        try (var client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return client.send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
        }
    }

    @Test
    @Tag("slow")
    void aliasedProxiedAndDeadPeerUrls_clusterServes() throws Exception {
        try (var proxy = new TcpProxy(url("http", 1))) {
            configure("http://localhost:" + ports[0], "http://127.0.0.1:1," + proxy.url());
            flags(0).put("initial-advertise-peer-urls", url("http", 0));
            flags(1).put("listen-peer-urls", url("http", 1));
            start(0, 1);
            put(1);
        }
    }

    @Test
    @Tag("slow")
    void singleMember_startsArteryWhenItGetsAPeer() throws Exception {
        int artery = ports[3];
        overrides = ConfigFactory.parseMap(Map.of("pekko.remote.artery.bind.port", artery));
        bootstrap(url("http", 0));
        put(0);
        assertFalse(isListening(artery));
        overrides = ConfigFactory.empty();
        add(1, url("http", 1), 0);
        await(() -> isListening(artery));
        assertLongFrameIsDisconnected(artery);
        nodes.remove(0).stop();
        assertFalse(isListening(artery));
    }

    /** Any local process can reach this port. */
    private static void assertLongFrameIsDisconnected(int artery) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), artery)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(new byte[] {'A', 'K', 'K', 'A', 1, 0, 0, 0, 0x7f});
            assertThrows(SocketException.class, () -> {
                if (socket.getInputStream().read() < 0) throw new SocketException("closed");
            });
        }
    }

    private static boolean isListening(int port) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (ConnectException e) {
            return false;
        }
    }

    @Test
    @Tag("slow")
    void arteryCannotBind_theClusterServesAndArteryStartsLater() throws Exception {
        var management = "http://127.0.0.1:" + Ports.free();
        try (var taken = new ServerSocket(ports[3], 1, InetAddress.getLoopbackAddress())) {
            overrides = ConfigFactory.parseMap(Map.of("pekko.remote.artery.bind.port", taken.getLocalPort()));
            flags(0).put("listen-management-urls", management);
            bootstrap(url("http", 0));
            overrides = ConfigFactory.empty();
            add(1, url("http", 1), 0);
            put(1);
            assertEquals(200, get(management + "/alive").statusCode());
            await(() -> get(management + "/cluster/members").body().contains("gossipError"));
        }
        awaitInPekkoCluster(management, 1);
        assertFalse(get(management + "/cluster/members").body().contains("gossipError"));
    }

    @Test
    @Tag("slow")
    void memberStartedAtANewAddress_updatesItsPeerUrlThroughItself() throws Exception {
        bootstrap(url("http", 0), url("http", 1));
        restartAt(1, url("http", 3));
        updatePeerUrl(1, url("http", 3));
        // Now member 1 can be reached only if the update has taken effect.
        restartAt(0, url("http", 2));
        put(0);
    }

    @Tag("slow")
    @Test
    void rollingSwitchToHttps_keepsServing() throws Exception {
        issueCertificates("127.0.0.1", "127.0.0.1", "127.0.0.1");
        bootstrap(url("http", 0), url("http", 1), url("http", 2));
        for (int i = 0; i < 3; i++) {
            if (i == 1) updatePeerUrl(i, url("https", i)); // operators do it in either order
            restartAt(i, url("https", i));
            if (i != 1) updatePeerUrl(i, url("https", i));
            for (int j = 0; j < 3; j++) put(j);
        }
    }

    /** Connections on loopback come from 127.0.0.1, which only the certificate of member 3 names. */
    @Tag("slow")
    @Test
    void tlsMemberReturnsToUnknownLeader_catchesUp() throws Exception {
        var ca = issueCertificates("127.0.0.10", "127.0.0.11", "127.0.0.12");
        useCertificate(ca, 3, "127.0.0.13", "127.0.0.1");
        var urls = IntStream.range(0, 4)
                .mapToObj(i -> "https://127.0.0.1" + i + ":" + ports[i])
                .toList();
        bootstrap(urls.get(0), urls.get(1), urls.get(2));
        nodes.remove(2).stop();
        put(0);
        add(3, urls.get(3), 0);
        long added = nodes.get(3).member().memberId();
        await(() -> {
            for (int i = 0; i < 2; i++) {
                if (nodes.get(i).isLeader()) {
                    call(i, client -> client.getMaintenanceClient().moveLeader(added));
                }
            }
            return nodes.get(3).isLeader();
        });
        start(2);
        put(2);
        assertFalse(nodes.get(2).isLeader());
    }

    private String url(String scheme, int port) {
        return scheme + "://127.0.0.1:" + ports[port];
    }

    private Map<String, String> flags(int member) {
        return flags.computeIfAbsent(
                member,
                i -> new HashMap<>(Map.of(
                        "name", "m" + i,
                        "data-dir", dir.resolve("m" + i).toString(),
                        "listen-client-urls", "http://127.0.0.1:0",
                        "advertise-client-urls", "http://127.0.0.1:0",
                        "strict-reconfig-check", "false")));
    }

    private TestCa issueCertificates(String... hosts) {
        var ca = new TestCa(dir, "ca.crt");
        for (int i = 0; i < hosts.length; i++) useCertificate(ca, i, hosts[i]);
        return ca;
    }

    private void useCertificate(TestCa ca, int member, String... hosts) {
        ca.issue("m" + member, "m" + member, hosts);
        flags(member).put("peer-cert-file", dir.resolve("m" + member + ".crt").toString());
        flags(member).put("peer-key-file", dir.resolve("m" + member + ".key").toString());
        flags(member).put("peer-trusted-ca-file", dir.resolve("ca.crt").toString());
    }

    /** @param urls each member's peer URLs, comma-separated */
    private void configure(String... urls) {
        var cluster = IntStream.range(0, urls.length)
                .mapToObj(i -> "m" + i + "=" + urls[i].replace(",", ",m" + i + "="))
                .collect(Collectors.joining(","));
        for (int i = 0; i < urls.length; i++) {
            setPeerUrls(i, urls[i]);
            flags(i).put("initial-cluster", cluster);
        }
    }

    private void setPeerUrls(int member, String url) {
        flags(member).put("listen-peer-urls", url);
        flags(member).put("initial-advertise-peer-urls", url);
    }

    private void bootstrap(String... urls) throws Exception {
        configure(urls);
        start(IntStream.range(0, urls.length).toArray());
    }

    private void add(int member, String url, int through) throws Exception {
        var cluster =
                call(through, client -> client.getClusterClient().addMember(List.of(URI.create(url))))
                        .getMembers()
                        .stream()
                        .map(one -> (one.getName().isEmpty() ? "m" + member : one.getName()) + "="
                                + one.getPeerURIs().getFirst())
                        .collect(Collectors.joining(","));
        setPeerUrls(member, url);
        flags(member).putAll(Map.of("initial-cluster", cluster, "initial-cluster-state", "existing"));
        start(member);
    }

    private void restartAt(int member, String url) throws Exception {
        nodes.remove(member).stop();
        setPeerUrls(member, url);
        start(member);
    }

    private void updatePeerUrl(int member, String url) throws Exception {
        long id = nodes.get(member).member().memberId();
        call(member, client -> client.getClusterClient().updateMember(id, List.of(URI.create(url))));
    }

    /** Returns when all of them serve clients. */
    private void start(int... members) throws Exception {
        var settings = overrides;
        var host = new HostProcess() {
            @Override
            public Config overrides() {
                return settings;
            }

            @Override
            public void onExit(NodeExit exit, String reason) {
                failures.add(reason);
            }
        };
        var started = IntStream.of(members)
                .mapToObj(i -> {
                    var config = NodeConfig.parse(flags(i));
                    return starts.submit(() -> nodes.put(i, Node.start(config, new Failpoints(), host)));
                })
                .toList();
        for (var start : started) start.get(TIMEOUT.toSeconds(), SECONDS);
    }

    private void put(int member) throws Exception {
        call(member, client -> client.getKVClient().put(ByteSequence.from("k", UTF_8), ByteSequence.EMPTY));
    }

    /** Repeats the request until it succeeds. */
    private <T> T call(int member, Function<Client, CompletableFuture<T>> request) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try (var client = Client.builder()
                    .endpoints(nodes.get(member).clientUrls().getFirst())
                    .build()) {
                return request.apply(client).get(10, SECONDS);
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
