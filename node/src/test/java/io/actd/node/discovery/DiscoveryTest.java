package io.actd.node.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.node.Actd;
import io.actd.node.server.StartupException;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests v3 discovery (spec OP-49), with another actd as the discovery cluster. */
class DiscoveryTest {
    private static final String FREE = "http://127.0.0.1:0";

    @TempDir
    static Path dir;

    private static Actd discoveryCluster;
    private static Client client;

    @BeforeAll
    static void start() throws Exception {
        discoveryCluster = Actd.start(flags("registry"));
        client = Client.builder()
                .endpoints(discoveryCluster.clientUrls().getFirst())
                .build();
    }

    @AfterAll
    static void stop() {
        client.close();
        discoveryCluster.close();
    }

    private static String freePeer() {
        return "http://127.0.0.1:" + Ports.free();
    }

    private static Map<String, String> flags(String name) throws IOException {
        var peer = freePeer();
        return new HashMap<>(Map.of(
                "name", name,
                "data-dir", dir.resolve(name).toString(),
                "listen-client-urls", FREE,
                "advertise-client-urls", FREE,
                "listen-peer-urls", peer,
                "initial-advertise-peer-urls", peer));
    }

    private static Map<String, String> flags(String name, String token) throws IOException {
        var flags = flags(name);
        flags.put("discovery-token", token);
        // No server listens at the first endpoint.
        flags.put(
                "discovery-endpoints",
                freePeer() + "," + discoveryCluster.clientUrls().getFirst());
        return flags;
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private static void putSize(String token, String size) throws Exception {
        client.getKVClient()
                .put(bytes("/_etcd/registry/" + token + "/_config/size"), bytes(size))
                .get(60, TimeUnit.SECONDS);
    }

    private static String startupError(String name, String token) throws IOException {
        var flags = flags(name, token);
        var rejected =
                assertThrows(StartupException.class, () -> Actd.start(flags).close());
        return String.valueOf(rejected.getMessage());
    }

    @Test
    @Tag("slow")
    void sizeThree_bootstrapsThreeAndRejectsFourth() throws Exception {
        putSize("three", "3");
        var starting = new ArrayList<CompletableFuture<Actd>>();
        for (var name : List.of("m1", "m2", "m3")) {
            var flags = flags(name, "three");
            starting.add(CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return Actd.start(flags);
                        } catch (StartupException e) {
                            throw new IllegalStateException(e);
                        }
                    },
                    task -> Thread.ofPlatform().start(task)));
        }
        var members = new ArrayList<Actd>();
        for (var member : starting) members.add(member.get(60, TimeUnit.SECONDS));
        try (var cluster = Client.builder()
                .endpoints(members.getFirst().clientUrls().getFirst())
                .build()) {
            var listed = cluster.getClusterClient().listMember().get(60, TimeUnit.SECONDS);
            assertEquals(
                    List.of("m1", "m2", "m3"),
                    listed.getMembers().stream()
                            .map(member -> member.getName())
                            .sorted()
                            .toList());
            assertEquals("failed to join discovery cluster (discovery: cluster is full)", startupError("m4", "three"));
        } finally {
            members.parallelStream().forEach(Actd::close);
        }
    }

    @Test
    @Tag("slow")
    void discoveryClusterWithEd25519KeysAndAuth_isReached() throws Exception {
        new TestCa(dir, "ca.crt").issue("own", "own", Duration.ofDays(1), TestCa.keys("Ed25519", 0), true, "127.0.0.1");
        var own = flags("secure");
        own.putAll(Map.of(
                "listen-client-urls",
                FREE + ",https://127.0.0.1:" + Ports.free(),
                "cert-file",
                dir + "/own.crt",
                "key-file",
                dir + "/own.key",
                "trusted-ca-file",
                dir + "/ca.crt",
                "client-cert-auth",
                "true"));
        try (var secure = Actd.start(own);
                var admin = Client.builder()
                        .endpoints(secure.clientUrls().getFirst())
                        .build()) {
            var root = bytes("root");
            admin.getKVClient()
                    .put(bytes("/_etcd/registry/one/_config/size"), bytes("1"))
                    .get();
            admin.getAuthClient().userAdd(root, bytes("secret")).get();
            admin.getAuthClient().userGrantRole(root, root).get();
            admin.getAuthClient().authEnable().get();
            var flags = flags("member", "one");
            flags.putAll(Map.of(
                    "discovery-endpoints",
                    secure.clientUrls().getLast(),
                    "discovery-cacert",
                    dir + "/ca.crt",
                    "discovery-cert",
                    dir + "/own.crt",
                    "discovery-key",
                    dir + "/own.key",
                    "discovery-user",
                    "root",
                    "discovery-password",
                    "secret"));
            try (var member = Actd.start(flags)) {
                assertEquals(true, member.isLeader());
            }
        }
    }

    @Test
    void missingOrInvalidSize_failsStartup() throws Exception {
        assertEquals(
                "failed to join discovery cluster (discovery: size key not found)", startupError("lost", "nobody's"));
        putSize("bad", "three");
        assertEquals("failed to join discovery cluster (discovery: size key is bad)", startupError("lost", "bad"));
        putSize("none", "0");
        assertEquals("failed to join discovery cluster (discovery: size key is bad)", startupError("lost", "none"));
    }
}
