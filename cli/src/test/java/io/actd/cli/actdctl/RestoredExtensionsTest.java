package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdutl.Actdutl;
import io.actd.cli.common.CommandRunner;
import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What only actd stores, after {@code snapshot save} and {@code snapshot restore}. */
class RestoredExtensionsTest {
    @TempDir
    Path directory;

    private final long nowMillis = System.currentTimeMillis();

    /** Grants a lease and puts a key, both with a TTL of one second and the same request IDs. Returns the lease and the revision. */
    private List<String> writeOnce(String endpoint) throws Exception {
        return List.of(
                post(endpoint, "/v3/lease/grant", "{\"TTL\": 1}", "ID"),
                post(endpoint, "/v3/kv/put", "{\"key\": \"YQ==\"}", "revision"));
    }

    private String post(String endpoint, String path, String body, String field) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(endpoint + path))
                .headers("actd-request-id", nowMillis + "-" + field, "actd-ttl", "1")
                .POST(HttpRequest.BodyPublishers.ofString(body));
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            assertEquals(200, response.statusCode(), response.body());
            return response.body().replaceAll("(?s).*\"" + field + "\":\"([0-9]+).*", "$1");
        }
    }

    @Test
    void restoredMemberWithAnotherMinimumTtl_keepsQuotasAndAnswersRetries() throws Exception {
        var snapshot = directory.resolve("snapshot.db").toString();
        List<String> first;
        try (var server = TestServer.start(directory.resolve("old"))) {
            var tool = new ActdctlRunner(server.clientUrls().getFirst());
            first = writeOnce(tool.endpoint());
            tool.run("quota", "set", "limited/", "--max-keys", "1");
            tool.run("put", "limited/a", "v");
            assertEquals(0, tool.run("snapshot", "save", snapshot).exitCode());
        }
        var dataDir = directory.resolve("new");
        var peerUrl = TestServer.peerUrl();
        String[] restore = {
            "snapshot",
            "restore",
            snapshot,
            "--data-dir=" + dataDir,
            "--initial-cluster=default=" + peerUrl,
            "--initial-advertise-peer-urls=" + peerUrl
        };
        assertEquals(0, CommandRunner.run(new CommandLine(new Actdutl()), restore));

        var flags = MemberFlags.of("default", dataDir, "http://127.0.0.1:0", peerUrl);
        flags.put("election-timeout", "500"); // lowers the minimum TTL from two seconds to one
        try (var server = Actd.start(flags)) {
            var tool = new ActdctlRunner(server.clientUrls().getFirst());
            assertEquals(first, writeOnce(tool.endpoint()));
            var error = tool.run("put", "limited/b", "v").err();
            assertTrue(error.contains("is limited to 1 key"), error);
        }
    }
}
