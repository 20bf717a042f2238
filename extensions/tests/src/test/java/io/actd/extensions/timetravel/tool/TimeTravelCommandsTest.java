package io.actd.extensions.timetravel.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.cli.actdctl.Times;
import io.actd.node.Actd;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code get --at}, {@code changes} and {@code undo}. */
class TimeTravelCommandsTest {
    private static final String LONG_TIMEOUT = "--command-timeout=60s";

    private static Actd server;
    private static ActdctlRunner tool;
    private static String beforeFirstWrite;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = TestServer.start(directory);
        tool = new ActdctlRunner(server.clientUrls().getFirst());
        tool.run("put", "ready", ""); // follows the cluster version, without which revisions have no exact time
        beforeFirstWrite = Times.betweenWrites();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /**
     * Writes two keys, then changes one, deletes the other and adds a third. Returns the time between the two steps.
     */
    private static String damage(String prefix) {
        tool.run("put", prefix + "a", "1");
        tool.run("put", prefix + "b", "1");
        var time = Times.betweenWrites();
        tool.run("put", prefix + "a", "2");
        tool.run("del", prefix + "b");
        tool.run("put", prefix + "c", "3");
        return time;
    }

    @Test
    void getAndDiffAtATime_needNoBackup() {
        var time = damage("g/");
        assertEquals(
                "g/a\n1\ng/b\n1\n",
                tool.run("get", "g/", "--prefix", "--at", time).out());
        assertEquals(new ActdctlRunner.Result(0, "", ""), tool.run("get", "g/a", "--at", beforeFirstWrite));
        assertEquals(
                "- g/a 1\n+ g/a 2\n- g/b 1\n+ g/c 3\n",
                tool.run("diff", "g/", "--from", time).out());
        var tooOld = tool.run("get", "g/a", "--at", "1d").err();
        assertTrue(tooOld.contains("before the cluster began to record times"), tooOld);
    }

    @Test
    void changes_includeDeletedKeys() {
        var time = damage("c/");
        var end = Times.betweenWrites();
        tool.run("put", "c/later", "x");
        assertEquals(
                "PUT \"c/a\" \"2\"\nDELETE \"c/b\" \"1\"\nPUT \"c/c\" \"3\"\n",
                tool.run("changes", "c/", "--from", time, "--to", end)
                        .out()
                        .replaceAll("[0-9]+ " + Times.TIME + " ", ""));
        assertEquals(
                "PUT \"c/later\"\n",
                tool.run("changes", "c/", "--newest-first", "--limit", "1", "--keys-only")
                        .out()
                        .replaceAll("[0-9]+ " + Times.TIME + " ", ""));
        assertTrue(tool.run("changes", "--from", "soon").err().contains("--from soon: use a revision"));
    }

    @Test
    void undo_previewsAndNeedsConfirmation() {
        var time = damage("u/");
        assertEquals(
                """
                Back to revision N: 1 to create, 1 to update, 1 to delete
                - "u/c" "3"
                - "u/a" "2"
                + "u/a" "1"
                + "u/b" "1"
                """,
                tool.run("undo", "u/", "--to", time, "--dry-run").out().replaceAll("revision [0-9]+", "revision N"));
        assertEquals(1, tool.runWith("n\n", "undo", "u/", "--to", time).exitCode());
        assertTrue(tool.run("undo", "u/", "--to", time).err().contains("use --yes"));
        assertEquals("u/a\n2\nu/c\n3\n", tool.run("get", "u/", "--prefix").out());

        var damaged = Times.betweenWrites();
        assertTrue(tool.runWith("y\n", "undo", "u/", "--to", time).out().endsWith("1 created, 1 updated, 1 deleted\n"));
        assertEquals("u/a\n1\nu/b\n1\n", tool.run("get", "u/", "--prefix").out());
        assertTrue(tool.run("undo", "u/", "--to", time).out().startsWith("Nothing to undo"));
        assertEquals(0, tool.run("undo", "u/", "--to", damaged, "--yes").exitCode());
        assertEquals("u/a\n2\nu/c\n3\n", tool.run("get", "u/", "--prefix").out());
    }

    @Test
    void undoWithAFilter_leavesTheOtherKeys() {
        var time = damage("f/");

        tool.run("undo", "f/", "--to", time, "--exclude", "f/c", "--yes");

        assertEquals(
                "f/a\n1\nf/b\n1\nf/c\n3\n", tool.run("get", "f/", "--prefix").out());
    }

    @Test
    void undoWithARelativeExclusion_isRefused() {
        var refused = tool.run("undo", "r/", "--to", damage("r/"), "--exclude", "c", "--yes");

        assertTrue(refused.err().contains("`--exclude c` is outside the keys to undo"), refused.err());
        assertEquals("r/a\n2\nr/c\n3\n", tool.run("get", "r/", "--prefix").out());
    }

    @Test
    void undoOfAQueueItem_isRefusedUnlessExcludedOrAllowed() {
        tool.run("put", "q/last", "1");
        tool.run("put", "q/items/0000000000000001", "job");
        var undo = "undo q/ --yes --to " + damage("q/");
        tool.run("del", "q/items/", "--prefix");
        for (var line : List.of(undo, undo + " --deletes-only")) {
            var refused = tool.run(line.split(" "));
            assertEquals(1, refused.exitCode());
            assertTrue(refused.err().contains("completed twice"), refused.err());
        }
        assertTrue(tool.run((undo + " --exclude q/items/").split(" "))
                .out()
                .endsWith("1 created, 1 updated, 1 deleted\n"));
        assertTrue(
                tool.run((undo + " --allow-protected").split(" ")).out().endsWith("1 created, 0 updated, 0 deleted\n"));
    }

    @Test
    void diffOfAText_marksTheChangedLines() {
        tool.run("put", "text", "a\nb\nc\nd\ne\n");
        var time = Times.betweenWrites();
        tool.run("put", "text", "A\nb\nc\nd\ne\n");
        assertEquals(
                "=== \"text\"\n@@ -1,4 +1,4 @@\n-a\n+A\n b\n c\n d\n",
                tool.run("diff", "text", "--from", time).out());
    }

    @Test
    void historyAfterACompaction_mentionsTheBackup(@TempDir Path directory) throws Exception {
        try (var own = TestServer.start(directory)) {
            var ownTool = new ActdctlRunner(own.clientUrls().getFirst());
            for (var value : List.of("1", "2", "3")) ownTool.run("put", "k", value);
            assertEquals("", ownTool.run("history", "k").err());
            ownTool.run("compaction", "3");
            assertTrue(ownTool.run("history", "k").err().contains("add --backup"));
            assertEquals("", ownTool.run("history", "k", "--limit", "1").err());
        }
    }

    @Test
    void changesByRevision_printOneLineForADeletedPrefix() {
        damage("r/");
        tool.run("del", "r/", "--prefix");
        assertEquals(
                "PREFIX \"r/\" 0 created, 0 updated, 2 deleted\nPUT \"r/c\" \"3\"\n",
                tool.run("changes", "r/", "--by-revision", "--newest-first", "--limit", "2")
                        .out()
                        .replaceAll("[0-9]+ " + Times.TIME + " ", ""));
    }

    @Test
    @Tag("slow")
    void undoInStepsStoppedByAQuota_isReportedAndContinued() {
        for (int i = 0; i < 140; i++) tool.runWith("x".repeat(1_000_000), "put", "large/" + i, LONG_TIMEOUT);
        var time = Times.betweenWrites();
        tool.run("del", "large/", "--prefix", LONG_TIMEOUT);
        // The step that deletes these runs first. In key order, the second step would already exceed the quota.
        for (int i = 0; i < 20; i++) tool.run("put", "large/new" + i, "v", LONG_TIMEOUT);
        assertEquals(
                0,
                tool.run("quota", "set", "large/", "--max-keys", "40", LONG_TIMEOUT)
                        .exitCode());
        var stopped = tool.run("undo", "large/", "--to", time, "--yes");
        assertEquals(1, stopped.exitCode());
        for (var text : List.of(
                "It takes 9 steps", "Step 2 of 9: 48 of 160 keys", "Stopped at step 3 of 9", "quota exceeded")) {
            assertTrue(stopped.err().contains(text), stopped.err());
        }

        tool.run("quota", "set", "large/", "--max-keys", "140", LONG_TIMEOUT);
        var continued = tool.run("undo", "large/", "--to", time, "--yes");
        assertTrue(continued.out().endsWith("112 created, 0 updated, 0 deleted\n"), continued.toString());
    }
}
