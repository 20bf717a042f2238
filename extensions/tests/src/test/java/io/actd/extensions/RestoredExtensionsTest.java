package io.actd.extensions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.cli.actdctl.Times;
import io.actd.cli.actdutl.Actdutl;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.node.Actd;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.testkit.MemberFlags;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What only actd stores, after the restore of a snapshot or a continuous backup. */
@Tag("slow")
class RestoredExtensionsTest {
    @TempDir
    Path directory;

    private final long nowMillis = System.currentTimeMillis();

    /**
     * Grants a lease and puts a key, both with a TTL of one second and the same request IDs. Returns the lease and the
     * revision.
     */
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

    private static String run(Actd member, String line) {
        var result = new ActdctlRunner(member.clientUrls().getFirst()).run(line.split(" "));
        assertEquals(0, result.exitCode(), line + ": " + result.err());
        return result.out();
    }

    private ContinuousBackup backup(Actd member) throws Exception {
        return new ContinuousBackup(member.clientUrls().getFirst(), "pw", directory.resolve("backup"));
    }

    private Actd restored(ContinuousBackup backup, String name, String... flags) throws Exception {
        var peerUrl = TestServer.peerUrl();
        backup.restore(directory.resolve(name), peerUrl, flags);
        return TestServer.start(directory.resolve(name), "http://127.0.0.1:0", peerUrl);
    }

    private static List<String> records(Path snapshot, NamedBucket bucket) throws IOException {
        var records = new ArrayList<String>();
        try (var file = BoltFile.open(snapshot)) {
            file.read(
                    bucket.name(),
                    (key, value) -> records.add(
                            HexFormat.of().formatHex(key) + "=" + HexFormat.of().formatHex(value)));
        }
        return records;
    }

    @Test
    void everyBucketChangesAfterTheSnapshot_backupRestoresTheSameRecords() throws Exception {
        var original = directory.resolve("original.db");
        var copy = directory.resolve("copy.db");
        try (var server = TestServer.start(directory.resolve("old"))) {
            var endpoint = server.clientUrls().getFirst();
            run(server, "put early v --ttl 600s"); // waits for the cluster version, on which the later entries depend
            try (var backup = backup(server)) {
                for (var line : List.of(
                        "quota set q/ --max-keys 5",
                        "put q/a 1 --request-id " + nowMillis + "-a",
                        "put q/a 2",
                        "undo q/ --to 3 --yes",
                        "del early",
                        "compaction --physical 4",
                        "put late v --ttl 600s",
                        "lease grant 600",
                        "member add other --learner --peer-urls http://127.0.0.1:1",
                        "role add r",
                        "user add root:pw",
                        "user grant-role root root")) {
                    run(server, line);
                }
                post(
                        endpoint,
                        "/v3/maintenance/alarm",
                        "{\"action\": \"ACTIVATE\", \"memberID\": 1, \"alarm\": \"NOSPACE\"}",
                        "memberID");
                run(server, "auth enable");
                run(server, "--user root:pw snapshot save " + original);
                backup.awaitSaved();
                try (var member = restored(backup, "new", "--bump-revision=0")) {
                    run(member, "--user root:pw snapshot save " + copy);
                    assertEquals(
                            1, run(member, "--user root:pw member list").lines().count());
                }
                var first = backup.series().snapshots().getLast().path();
                for (var bucket : NamedBucket.all(Extensions.state())) {
                    if (bucket.content() != NamedBucket.Content.DATA) continue;
                    assertNotEquals(
                            records(first, bucket), records(original, bucket), "this test must change " + bucket);
                    assertEquals(records(original, bucket), records(copy, bucket), bucket.name());
                }
            }
        }
    }

    @Test
    void restoreOfAPointInTime_hasTheRequestIdsAndRolesOfThatPoint() throws Exception {
        try (var server = TestServer.start(directory.resolve("old"));
                var backup = backup(server)) {
            var first = "put a 1 --request-id " + nowMillis + "-first";
            var second = "put a 2 --request-id " + nowMillis + "-second";
            for (var line : List.of(first, second, "role add kept")) run(server, line);
            backup.awaitSaved();
            var time = Times.betweenWrites();
            run(server, "role delete kept");
            backup.awaitSaved();

            try (var member = restored(backup, "revision", "--at=2")) {
                run(member, second);
                run(member, first);
                assertEquals("a\n2\n", run(member, "get a"));
                assertEquals("", run(member, "role list"));
            }
            try (var member = restored(backup, "time", "--at=" + time)) {
                assertEquals("kept\n", run(member, "role list"));
            }
        }
    }

    private static long term(Actd member) {
        return Long.parseLong(run(member, "put k v -w json").replaceAll("(?s).*\"raft_term\":([0-9]+).*", "$1"));
    }

    @Test
    void sameBackupRestoredTwice_termAlwaysRises() throws Exception {
        try (var server = TestServer.start(directory.resolve("old"))) {
            long seen = term(server);
            try (var backup = backup(server)) {
                for (var name : List.of("first", "second")) {
                    try (var member = restored(backup, name)) {
                        long term = term(member);
                        assertTrue(term > seen, term + " follows " + seen);
                        seen = term;
                    }
                }
            }
        }
    }
}
