package io.actd.extensions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.ObjectArrays;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.cli.actdutl.ActdutlRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A bump of the revision leaves a placeholder in the store, which the hash must count as etcd does. */
@Tag("slow")
class BumpedRevisionHashTest {
    /** What etcd 3.7.5 and its etcdutl give after the same steps, as {@code revision:hash}. */
    private static final List<String> OF_ETCD = List.of(
            "1002:2187908874",
            "1003:705539408",
            "1004:1238457244",
            "2004:3543028300",
            "2005:1993232481",
            "2006:3183573176");

    @TempDir
    Path directory;

    private final List<String> hashes = new ArrayList<>();
    private ActdctlRunner tool;

    @Test
    void restoredTwiceWithABump_hasEtcdsHashes() throws Exception {
        try (var first = TestServer.start(directory.resolve("first"))) {
            tool = new ActdctlRunner(first.clientUrls().getFirst());
            run("put", "k", "first"); // without any record, etcdutl would bump from revision 0 instead of 1
            run("snapshot", "save", snapshot(0));
        }
        for (int bumps = 1; bumps <= 2; bumps++) {
            var dataDir = directory.resolve("bumped-" + bumps);
            var peerUrl = TestServer.peerUrl();
            var output = ActdutlRunner.actdutl(
                    "snapshot",
                    "restore",
                    snapshot(bumps - 1),
                    "--data-dir=" + dataDir,
                    "--initial-cluster=default=" + peerUrl,
                    "--initial-advertise-peer-urls=" + peerUrl,
                    "--bump-revision=1000",
                    "--mark-compacted");
            assertTrue(output.startsWith("0 "), output);
            try (var member = TestServer.start(dataDir, "http://127.0.0.1:0", peerUrl)) {
                tool = new ActdctlRunner(member.clientUrls().getFirst());
                writeAndHash();
                run("snapshot", "save", snapshot(bumps));
            }
        }
        assertEquals(OF_ETCD, hashes);
    }

    /** Records the hashes before and after a compaction, and once the only key is deleted. */
    private void writeAndHash() throws IOException {
        recordHash();
        var revision = json("put", "k", "v").requiredAt("/header/revision").asText();
        run("compaction", "--physical", revision);
        recordHash();
        run("del", "k");
        recordHash();
    }

    private void recordHash() throws IOException {
        var response = json("endpoint", "hashkv").requiredAt("/0/HashKV");
        hashes.add(response.requiredAt("/header/revision") + ":" + response.required("hash"));
    }

    private String snapshot(int bumps) {
        return directory.resolve(bumps + ".db").toString();
    }

    private JsonNode json(String... args) throws IOException {
        return new ObjectMapper().readTree(run(ObjectArrays.concat(args, "--write-out=json")));
    }

    private String run(String... args) {
        var result = tool.run(args);
        assertEquals(0, result.exitCode(), result::err);
        return result.out();
    }
}
