package io.actd.extensions;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.cli.actdctl.TestServer;
import io.actd.cli.actdutl.ActdutlRunner;
import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.ReleaseFixture;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** From the files of every release, this build serves what that release has served from them. */
@ParameterizedClass
@MethodSource("io.actd.testkit.ReleaseFixture#all")
class EveryReleaseTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** An eighth of this reserve, divided among 1023 prefixes and the grants, gives each 16 KiB. */
    private static final Map<String, String> EXEMPTION = Map.of(
            "disk-reserve-bytes",
            String.valueOf(128 << 20),
            "nospace-exempt-prefixes",
            IntStream.range(0, 1022).mapToObj(i -> i + "/").collect(Collectors.joining(",", "app/,", "")));

    private static final int EXEMPT_LIMIT_BYTES = 16 << 10;

    /** What a put with a key of eight bytes counts without its value. The fixture has made four. */
    private static final int EXEMPT_PUT_BYTES = 1024 + 4 * 8;

    @AutoClose
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @Parameter
    ReleaseFixture release;

    @TempDir
    Path directory;

    private JsonNode served;
    private String endpoint;
    private String token;

    @BeforeEach
    void unpack() throws IOException {
        release.unpack(directory);
        served = JSON.readTree(directory.resolve("served.json").toFile());
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64", disabledReason = "the stores need LevelDB")
    void dataDirectoryOfAKilledMember_isWholeAlsoAfterAWriteAndARestart() throws Exception {
        try (var member = start(directory.resolve("data"))) {
            assertServes(member, "data", 0);
            var put = call("kv/put", Map.of("key", "bmV3", "value", "AAAA".repeat(2000)));
            assertFalse(put.has("code"), put::toString);
            assertFalse(call("maintenance/defragment", Map.of()).has("code"));
        }
        try (var member = start(directory.resolve("data"))) {
            assertServes(member, "data", 1);
        }
    }

    @Test
    void snapshot_isRestoredWhole() throws Exception {
        try (var member = start(restore("snapshot", directory.resolve("snapshot.db")))) {
            assertServes(member, "snapshot", 0);
        }
    }

    @Test
    void continuousBackup_isValidAndRestoredWhole() throws Exception {
        actdutl("backup", "verify", directory.resolve("backup"));
        try (var member = start(restore("backup", directory.resolve("backup")))) {
            assertServes(member, "backup", 0);
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64", disabledReason = "the stores need LevelDB")
    void secondCluster_isWholeInEachOfItsForms() throws Exception {
        if (!served.has("full")) return; // before 0.7.0
        try (var member = start(directory.resolve("full"), EXEMPTION)) {
            assertServes(member, "full", 0);
            assertCountsExemptWrites();
        }
        try (var member = start(directory.resolve("restored"))) {
            assertServes(member, "restored", 0);
        }
        var backup = directory.resolve("encrypted");
        var key = "--decrypt-with=" + directory.resolve("backup.key");
        var dataDir = directory.resolve("decrypted");
        actdutl("backup", "verify", backup, key);
        actdutl("backup", "restore", backup, key, "--data-dir", dataDir, "--bump-revision=0");
        try (var member = start(dataDir, EXEMPTION)) {
            assertServes(member, "encrypted", 0);
            assertCountsExemptWrites();
        }
    }

    private void assertCountsExemptWrites() throws Exception {
        Polling.await("the member has measured its room", Duration.ofMinutes(1), () -> Optional.of(
                        assertDoesNotThrow(() -> put("0/unused", 0)))
                .filter(response -> !response.has("code")));
        int room = EXEMPT_LIMIT_BYTES - 5 * EXEMPT_PUT_BYTES;
        assertEquals(
                "etcdserver: mvcc: database space exceeded",
                put("app/more", room + 1).path("message").asText());
        var fitting = put("app/more", room);
        assertFalse(fitting.has("code"), fitting::toString);
    }

    private JsonNode put(String key, int valueBytes) throws Exception {
        return call("kv/put", Map.of("key", key.getBytes(StandardCharsets.UTF_8), "value", new byte[valueBytes]));
    }

    private Actd start(Path dataDir) throws Exception {
        return start(dataDir, Map.of());
    }

    private Actd start(Path dataDir, Map<String, String> moreFlags) throws Exception {
        var flags = MemberFlags.of("default", dataDir, "http://127.0.0.1:0", TestServer.peerUrl());
        var secret = directory.resolve("jwt.key");
        if (Files.exists(secret)) flags.put("auth-token", "jwt,sign-method=HS256,priv-key=" + secret);
        flags.putAll(moreFlags);
        return Actd.start(flags);
    }

    private Path restore(String kind, Path source) {
        var dataDir = directory.resolve("new");
        actdutl(kind, "restore", source, "--data-dir", dataDir, "--bump-revision=0");
        return dataDir;
    }

    private static void actdutl(Object... arguments) {
        var output = ActdutlRunner.actdutl(arguments);
        assertTrue(output.startsWith("0 "), output);
    }

    private void assertServes(Actd member, String source, int laterWrites) throws Exception {
        endpoint = member.clientUrls().getFirst();
        token = null;
        token = call("auth/authenticate", Map.of("name", "root", "password", ReleaseFixture.PASSWORD))
                .required("token")
                .asText();
        var expected = served.get(source);
        for (var call : expected.get("calls")) {
            var path = call.get("path").asText();
            assertIncludes(call.get("response"), call(path, call.get("body"), call.path("headers")), path);
        }
        var leases = call("lease/leases", Map.of());
        assertEquals(expected.get("leases").asInt(), leases.path("leases").size());
        assertEquals(
                expected.get("revision").asLong() + laterWrites,
                leases.at("/header/revision").asLong());
    }

    /** Compares two responses, except for the fields that only the actual one has. */
    private static void assertIncludes(JsonNode expected, JsonNode actual, String path) {
        assertEquals(expected.has("code"), actual.has("code"), () -> path + ": " + actual);
        if (expected.isObject()) {
            for (var field : expected.properties()) {
                assertIncludes(field.getValue(), actual.path(field.getKey()), path + " " + field.getKey());
            }
        } else if (expected.isArray()) {
            assertEquals(expected.size(), actual.size(), path);
            for (int i = 0; i < expected.size(); i++) assertIncludes(expected.get(i), actual.get(i), path + " " + i);
        } else {
            assertEquals(expected, actual, path);
        }
    }

    private JsonNode call(String path, Object body) throws Exception {
        return call(path, body, JSON.missingNode());
    }

    private JsonNode call(String path, Object body, JsonNode headers) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(endpoint + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofByteArray(JSON.writeValueAsBytes(body)));
        if (token != null) request.header("Authorization", token);
        headers.properties()
                .forEach(header ->
                        request.setHeader(header.getKey(), header.getValue().asText()));
        return JSON.readTree(
                http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body());
    }
}
