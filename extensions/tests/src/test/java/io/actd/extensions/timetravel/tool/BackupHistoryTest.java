package io.actd.extensions.timetravel.tool;

import static io.actd.cli.actdctl.Times.betweenWrites;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.cli.actdctl.Times;
import io.actd.extensions.backup.LogPages;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.ChangeRecord;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.node.Actd;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code history}, {@code changes}, {@code diff} and {@code undo} with {@code --backup}, after the cluster has
 * compacted.
 */
@Tag("slow")
class BackupHistoryTest {
    private static Actd server;
    private static ActdctlRunner tool;

    @TempDir
    Path directory;

    @BeforeAll
    static void start(@TempDir Path member) throws Exception {
        server = TestServer.start(member);
        tool = new ActdctlRunner(server.clientUrls().getFirst());
        run("put ready 1");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /** Runs a command that must succeed, and returns its output. */
    private static String run(String line) {
        var result = tool.run(line.split(" "));
        assertEquals(0, result.exitCode(), result::toString);
        return result.out();
    }

    private static void assertFails(String line, String error) {
        var result = tool.run(line.split(" "));
        assertTrue(result.exitCode() != 0 && result.err().contains(error), result::toString);
    }

    private static long revision() {
        return Long.parseLong(run("get x -w fields").replaceAll("(?s).*\"Revision\" : ([0-9]+).*", "$1"));
    }

    private static void compact() {
        run("compaction " + revision());
    }

    private ContinuousBackup record(Duration snapshotEvery) throws Exception {
        return new ContinuousBackup(tool.endpoint(), "unused", directory.resolve("backup"), snapshotEvery);
    }

    private String saved() {
        return " --backup " + directory.resolve("backup");
    }

    @Test
    void compactedHistoryWithSeveralSnapshots_hasTheOutputThatTheClusterHad() throws Exception {
        String from;
        try (var backup = record(Duration.ZERO)) {
            run("put s/a 0");
            from = betweenWrites();
            for (var line : List.of("put s/a 1", "put s/busy 1", "put s/b 1", "del s/b --prefix")) run(line);
            backup.awaitSaved();
        }
        // The backup fetches these changes late, so the times at which it has saved them are of no use.
        run("put s/a 2");
        var to = betweenWrites();
        run("put s/busy 2");
        long middle = revision();
        try (var backup = record(Duration.ofMillis(1))) {
            backup.awaitSnapshot(middle);
        }
        try (var backup = record(Duration.ZERO)) {
            for (var line : List.of("del s/a", "put s/a 3", "put s/c 1")) run(line);
            var queries = List.of(
                    "history s/a",
                    "history s/a --limit 3 -w json",
                    "history s/a --deletes-only",
                    "changes s/ --from " + from + " -w json",
                    "changes s/ --from " + from + " --newest-first --by-revision",
                    "changes s/ --from " + from + " --to " + to + " --limit 5",
                    "changes s/ --from " + to + " --newest-first --limit 4",
                    "changes s/ --from " + from + " --deletes-only --exclude s/bu",
                    "get s/ --prefix --at " + to,
                    "diff s/ --from " + from + " --to " + to,
                    "diff s/ --from " + to + " --exclude s/bu");
            var expected = queries.stream().map(BackupHistoryTest::run).toList();
            compact();
            backup.awaitSaved();

            for (int i = 0; i < queries.size(); i++) {
                assertEquals(expected.get(i), run(queries.get(i) + saved()), queries.get(i));
            }
            assertEquals(
                    "DELETE \"s/b\" \"1\"\nDELETE \"s/a\" \"2\"\n",
                    expected.get(7).replaceAll("(?m)^\\S+ \\S+ ", ""));
            assertEquals("- s/a 2\n+ s/a 3\n+ s/c 1\n", expected.getLast());
        }
        for (var line : List.of("get s/a --at " + to, "changes --from 2", "diff --from 2", "undo s/ --to 2")) {
            assertFails(line, "--backup");
            assertEquals(2, tool.run(line.split(" ")).err().split("continuous backup", -1).length, line);
        }
    }

    @Test
    void valuesOfSeveralPages_areAllCompared() throws Exception {
        var keys = IntStream.range(10, 22).mapToObj(i -> "large/" + i).toList();
        long revision;
        try (var backup = record(Duration.ZERO)) {
            for (var key : keys) tool.runWith("x".repeat(1_000_000), "put", key);
            revision = revision();
            backup.awaitSaved();
        }
        for (var key : keys) tool.runWith("y".repeat(1_000_000), "put", key);

        assertTrue(run("undo large/ --dry-run --to " + revision + saved())
                .contains("0 to create, 12 to update, 0 to delete\n"));
        run("del large/ --prefix");
    }

    @Test
    void compactionsInTheLog_hideNoChange() throws Exception {
        run("put c/k 0");
        try (var backup = record(Duration.ZERO)) {
            for (int i = 1; i <= 3; i++) {
                run("put c/k " + i);
                compact();
            }
            backup.awaitSaved();
        }
        assertEquals("3\n2\n1\n0\n", run("history c/k" + saved()).replaceAll("revision.*\n", ""));
        assertEquals(2, run("changes c/ --limit 2" + saved()).lines().count());
    }

    @Test
    void undoOfAJournal_isRefusedUnlessAllowed() throws Exception {
        String undo;
        try (var backup = record(Duration.ZERO)) {
            run("put pekko/a 1");
            run("put pekko/journal/cart\0event/0000000000000001 added");
            undo = "undo pekko/ -y --to " + revision() + saved();
            run("del pekko/ --prefix");
            backup.awaitSaved();
        }
        compact();

        for (var line : List.of(undo, undo + " --deletes-only")) assertFails(line, "--allow-protected");
        assertEquals("", run("get pekko/ --prefix"));
        assertTrue(run(undo + " --allow-protected").endsWith("2 created, 0 updated, 0 deleted\n"));
    }

    @Test
    void undo_restoresThePrefixesAndSkipsKeysWithoutTheirLease() throws Exception {
        var kept = run("lease grant 600").split(" ")[1];
        var ended = run("lease grant 600").split(" ")[1];
        String time;
        try (var backup = record(Duration.ZERO)) {
            for (var line :
                    List.of("u/a 1", "u/b 1 --lease " + kept, "u/lock 1 --lease " + ended, "u/same 1", "v/a 1")) {
                run("put " + line);
            }
            time = betweenWrites();
            for (var line : List.of("put u/a 2", "del u/b", "lease revoke " + ended, "put u/new 1", "del v/a")) {
                run(line);
            }
            var onServer = run("undo u/ --dry-run --to " + time);
            compact();
            backup.awaitSaved();
            assertEquals(onServer, run("undo u/ --dry-run --to " + time + saved()));
        }

        assertTrue(run("undo u/ --deletes-only -y --to " + time + saved())
                .endsWith("1 created, 0 updated, 0 deleted, 1 skipped\n"));
        assertTrue(run("undo v/ u/ u/a -y --to " + time + saved())
                .endsWith("1 created, 1 updated, 1 deleted, 1 skipped\n"));

        assertEquals("u/a\n1\nu/b\n1\nu/same\n1\nv/a\n1\n", run("get u/ w"));
        assertTrue(run("lease timetolive --keys " + kept).contains("u/b"));
    }

    @Test
    void keyChangedAfterThePreview_stopsTheUndoWhichCanBeRepeated() throws Exception {
        long revision;
        try (var backup = record(Duration.ZERO)) {
            for (int i = 1; i <= 3; i++) {
                var puts = IntStream.range(100 * i, 100 * i + 100)
                        .mapToObj(key -> "put m/" + key + " old\n")
                        .collect(Collectors.joining());
                tool.runWith("\n" + puts + "\n\n", "txn");
            }
            for (var key : List.of("m/x", "m/y")) tool.runWith("x".repeat(1_000_000), "put", key);
            revision = revision();
            backup.awaitSaved();
        }
        var original = run("get m/ --prefix");
        run("del m/ --prefix");
        var undo = "undo m/ --to " + revision + saved();
        var answer = new ByteArrayInputStream("y\n".getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int read(byte[] bytes, int offset, int length) {
                run("put m/300 meanwhile");
                return super.read(bytes, offset, length);
            }
        };

        var stopped = tool.runWith(answer, undo.split(" "));

        for (var text : List.of("Stopped at step 2 of 4", "128 of 302 keys", "\"m/300\" has changed", " --series 20")) {
            assertTrue(stopped.err().contains(text), stopped.err());
        }
        assertEquals("m/300\nmeanwhile\n", run("get m/228 m/z"));
        assertTrue(run(undo + " -y").endsWith("173 created, 1 updated, 0 deleted\n"));
        assertEquals(original, run("get m/ --prefix"));
    }

    @Test
    void backupOfAnotherCluster_needsForce() throws Exception {
        try (var backup = record(Duration.ZERO)) {
            run("put o/k 1");
            backup.awaitSaved();
        }
        var undo = "undo o/ -y --to " + revision() + saved();
        try (var member = TestServer.start(directory.resolve("other"))) {
            var other = new ActdctlRunner(member.clientUrls().getFirst());
            assertTrue(other.run(undo.split(" ")).err().contains("is the backup of cluster"));
            assertEquals("", other.run("get", "o/k").out());
            other.run((undo + " --force").split(" "));
            assertEquals("o/k\n1\n", other.run("get", "o/k").out());
        }
    }

    @Test
    void pointThatTheBackupLacks_isAnErrorAndUndoesNothing() throws Exception {
        var times = new String[3];
        Path lost = null;
        for (int i = 0; i < times.length; i++) {
            try (var backup = record(Duration.ZERO)) {
                run("put g/k " + i);
                times[i] = betweenWrites();
                run("put g/other " + i);
                backup.awaitSaved();
            }
            if (i == 1) {
                lost = new BackupDirectory(directory.resolve("backup"))
                        .series()
                        .getLast()
                        .changes()
                        .getLast()
                        .path();
            }
        }
        Files.delete(lost);

        assertFails("undo g/ -y --to 1d" + saved(), "the backup begins at");
        assertFails("undo g/ -y --to 0s" + saved(), "the backup does not cover");
        assertFails("undo g/ -y --to " + times[1] + saved(), "are missing");
        assertFails("changes g/" + saved(), "are missing");
        assertFails("changes g/ --from " + times[2] + " --to " + times[0] + saved(), "ends before it begins");
        assertEquals("g/k\n2\n", run("get g/k"));
        assertEquals("g/k\n0\n", run("get g/k --at " + times[0] + saved()));
    }

    @Test
    void writeWasSavedAfterAnInterruption_isInARestoreToItsTime() throws Exception {
        try (var backup = record(Duration.ZERO)) {
            backup.awaitSaved();
        }
        run("put late/k before");
        var time = Times.betweenWrites();
        run("put late/k after");
        var backup = record(Duration.ZERO);
        try (backup) {
            backup.awaitSaved();
        }

        var peerUrl = TestServer.peerUrl();
        backup.restore(directory.resolve("restored"), peerUrl, "--at=" + time);
        try (var restored = TestServer.start(directory.resolve("restored"), "http://127.0.0.1:0", peerUrl)) {
            var read = new ActdctlRunner(restored.clientUrls().getFirst()).run("get", "late/k");
            assertEquals("late/k\nbefore\n", read.out());
        }
    }

    /** Log entries have no time while the cluster has a member that runs etcd. */
    @Test
    void writesWithoutATime_haveTheTimeAtWhichTheyWereSaved() throws Exception {
        var backup = record(Duration.ZERO);
        try (backup) {
            backup.awaitSaved();
        }
        var start = Instant.now().plusSeconds(10);
        try (var saved = backup.series().readLast();
                var file = BackupDirectory.createChangeFile(backup.series(), start, saved.revision() + 1)) {
            for (int i = 0; i < 3; i++) {
                var put = InternalRaftRequest.newBuilder();
                put.getPutBuilder().setKey(ByteString.copyFromUtf8("t/k")).setValue(ByteString.copyFromUtf8("v" + i));
                var page = ReadLogResponse.newBuilder()
                        .setAfterIndex(LogPages.lastIndex(saved.lastLogPage()) + i)
                        .setAppliedRevision(saved.revision() + i + 1);
                page.addEntriesBuilder().setTerm(100).setPayload(put.build().toByteString());
                file.append(new ChangeRecord(start.plusSeconds(2 * i).toEpochMilli(), page.build()));
            }
            file.finish(start.plusSeconds(6).toEpochMilli());
        }

        assertEquals("t/k\nv0\n", run("get t/k --at " + start.plusSeconds(1) + saved()));
    }

    @Test
    void locationWithoutABackup_isAnErrorThatSaysSo() throws Exception {
        assertFails("changes --backup " + Files.createFile(directory.resolve("snapshot.db")), "is a file");
        for (var line : List.of("changes", "diff --from 1h", "diff --from 2")) {
            assertFails(line + " --backup " + directory, "there is no backup in");
        }
    }
}
