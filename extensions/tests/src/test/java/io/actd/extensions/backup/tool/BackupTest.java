package io.actd.extensions.backup.tool;

import static io.actd.cli.actdutl.ActdutlRunner.actdutl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.cli.actdctl.Times;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.ForgedChanges;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.node.Actd;
import io.actd.testkit.Etcd;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A continuous backup of a real member, and members that start from it. */
@Tag("slow")
class BackupTest {
    @TempDir
    Path directory;

    private String peerUrl;
    private Actd server;
    private ActdctlRunner tool;
    private final List<String> log = new CopyOnWriteArrayList<>();
    private BackupRecorder.Options options = new BackupRecorder.Options(false, false);
    private BackupRecorder recorder;
    private FutureTask<Void> running;

    @BeforeEach
    void start() throws Exception {
        peerUrl = TestServer.peerUrl();
        server = TestServer.start(directory.resolve("member"), "http://127.0.0.1:0", peerUrl);
        tool = new ActdctlRunner(server.clientUrls().getFirst());
    }

    @AfterEach
    void stop() {
        if (recorder != null) recorder.stop();
        server.close();
    }

    private Path backup() {
        return directory.resolve("backup");
    }

    private RpcClient.Settings settings() {
        return new RpcClient.Settings(
                List.of(URI.create(tool.endpoint())),
                new TlsOptions(null, null, null, false),
                Duration.ofSeconds(5),
                Duration.ofSeconds(20),
                "",
                "",
                "");
    }

    private void save(Duration snapshotEvery) {
        recorder = new BackupRecorder(
                settings(), new BackupDestination.Local(backup(), null), snapshotEvery, options, log::add);
        // On its own thread, because the server needs the common pool.
        running = new FutureTask<>(() -> {
            recorder.run();
            return null;
        });
        new Thread(running).start();
    }

    private void await(java.util.function.BooleanSupplier condition) throws Exception {
        var deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
        while (!condition.getAsBoolean()) {
            if (running.isDone()) running.get();
            assertTrue(System.nanoTime() < deadline, () -> log + "\n" + actdutl("backup", "list", backup()));
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    private void awaitSaved(long revision) throws Exception {
        await(() -> lastSaved() >= revision);
    }

    private long lastSaved() {
        try {
            var all = new BackupDirectory(backup()).series();
            if (all.isEmpty() || all.getLast().snapshots().isEmpty()) return 0;
            return all.getLast().lastRevision();
        } catch (IOException | RuntimeException e) {
            return 0; // the file does not exist yet, or was just renamed
        }
    }

    private long lastSnapshot() {
        try {
            return new BackupDirectory(backup())
                    .series()
                    .getLast()
                    .snapshots()
                    .getLast()
                    .revision();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void idleStoreAndFailingSnapshot_showInTheMetrics() throws Exception {
        save(Duration.ofMillis(100));
        var metrics = recorder.metrics().serve("127.0.0.1:0");
        try {
            var url = URI.create("http://127.0.0.1:" + metrics.getAddress().getPort() + "/metrics");
            await(() -> scrape(url).matches("(?s).*\nactd_backup_last_progress_timestamp_seconds [1-9].*"));
            // A snapshot cannot be saved while a directory has its name.
            await(() -> new BackupDirectory(backup())
                    .tempSnapshot()
                    .resolve("occupied")
                    .toFile()
                    .mkdirs());
            await(() -> scrape(url).contains("\nactd_backup_snapshot_failures_total 1\n"));
        } finally {
            metrics.stop(0);
        }
        stopBackup();
    }

    @Test
    void keepRetrying_outlastsAnEarlyErrorAndIsReadyOnlyWhileItSaves() throws Exception {
        tool.run("user", "add", "root:secret");
        assertEquals(0, tool.run("auth", "enable").exitCode());
        options = new BackupRecorder.Options(true, false);
        save(Duration.ZERO);
        var metrics = recorder.metrics().serve("127.0.0.1:0");
        try {
            var url = URI.create("http://127.0.0.1:" + metrics.getAddress().getPort() + "/readyz");
            await(() -> log.toString().contains("retrying"));
            assertFalse(succeeds(url));
            tool.run("auth", "disable", "--user=root:secret");
            await(() -> succeeds(url));
            assertEquals(1, lastSnapshot());
            tool.run("auth", "enable");
            await(() -> !succeeds(url));
        } finally {
            metrics.stop(0);
        }
        stopBackup();
    }

    private static boolean succeeds(URI url) {
        try {
            scrape(url);
            return true;
        } catch (UncheckedIOException e) {
            return false;
        }
    }

    @Test
    void followRestore_acceptsOnlyARestoredClusterAndKeepsTheOldSeries() throws Exception {
        options = new BackupRecorder.Options(false, true);
        save(Duration.ZERO);
        long old = put("k", "old");
        awaitSaved(old);
        stopBackup();
        var original = tool;
        try (var member = restored("with-another-id")) {
            tool = new ActdctlRunner(member.clientUrls().getFirst());
            assertTrue(tool.run("backup", "run", backup().toString()).err().contains("use another location"));
            save(Duration.ZERO);
            awaitSaved(put("k", "new"));
            stopBackup();
        }
        assertTrue(original.run("backup", "run", backup().toString(), "--follow-restore")
                .err()
                .contains("use another location"));
        assertTrue(actdutl("backup", "verify", backup()).startsWith("0 "));
        var series = new BackupDirectory(backup()).series();
        assertEquals(2, series.size());
        assertEquals(
                "k\nold\n",
                fromBackup("k", "--at", old, "--series", series.getFirst().name()));
    }

    @Test
    void metricsAddressWithoutPort_isRejected() {
        var error = assertThrows(CommandException.class, () -> new BackupMetrics().serve("localhost"));
        assertEquals(
                "--metrics-address localhost: URL address does not have the form \"host:port\": http://localhost",
                error.getMessage());
    }

    static String scrape(URI url) {
        try (var body = url.toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void stopBackup() throws Exception {
        recorder.stop();
        running.get(30, TimeUnit.SECONDS);
    }

    private long put(String key, String value, String... more) {
        var args = new ArrayList<>(List.of("put", key, value, "-w", "fields"));
        args.addAll(List.of(more));
        var out = tool.run(args.toArray(String[]::new)).out();
        return Long.parseLong(out.replaceAll("(?s).*\"Revision\" : ([0-9]+).*", "$1"));
    }

    /** All keys with their values, revisions and versions. */
    static String keyValues(ActdctlRunner of, long revision) {
        return of.run("get", "", "--prefix", "-w", "json", "--rev", Long.toString(revision))
                .out()
                .replaceFirst(".*?\"kvs\"", "");
    }

    private Actd restored(String name, String clientUrl, String peerUrl, Object... at) throws Exception {
        var dataDir = directory.resolve(name);
        var args = new ArrayList<Object>(List.of("backup", "restore", backup(), "--data-dir", dataDir));
        args.addAll(List.of("--initial-cluster", "default=" + peerUrl, "--initial-advertise-peer-urls", peerUrl));
        args.addAll(List.of(at));
        var output = actdutl(args.toArray());
        assertTrue(output.startsWith("0 restored"), output);
        return TestServer.start(dataDir, clientUrl, peerUrl);
    }

    private Actd restored(String name, Object... at) throws Exception {
        return restored(name, "http://127.0.0.1:0", TestServer.peerUrl(), at);
    }

    @Test
    void savedRevisions_canBeRestored() throws Exception {
        put("before", "1");
        save(Duration.ofHours(1));
        awaitSaved(2);
        tool.run("lease", "grant", "600");
        var lease = tool.run("lease", "list").out().lines().skip(1).findFirst().orElseThrow();
        put("leased", "x", "--lease=" + lease);
        tool.runWith("\n\nput a 1\nput b 2\ndel before\n\n\n", "txn");
        long middle = put("a", "2");
        var then = keyValues(tool, middle);
        awaitSaved(middle);
        var sawMiddle = Instant.now();
        // Times are in whole seconds.
        await(() -> Instant.now().isAfter(sawMiddle.plusSeconds(2)));
        put("a", "3");
        tool.run("compaction", Long.toString(middle));
        tool.run("del", "b");
        long last = put("c", "4");
        awaitSaved(last);
        stopBackup();

        assertTrue(actdutl("backup", "verify", backup())
                .startsWith("0 " + backup() + " is valid: 1 snapshots, 1 change files"));
        assertEquals(0, tool.run("backup", "list", backup().toString()).exitCode());
        var list = actdutl("backup", "list", backup());
        assertTrue(
                list.matches("0 FROM +TO +FIRST REVISION +LAST REVISION .*\n.* " + last + " .*every change.*\n"), list);
        tool.run("compaction", Long.toString(last));
        var between = PointInTime.text(sawMiddle.plusSeconds(1));
        assertEquals(
                "a\n2\n",
                tool.run("get", "a", "--at", between, "--backup", backup().toString())
                        .out());
        try (var member = restored("middle", "--at", middle)) {
            var restored = new ActdctlRunner(member.clientUrls().getFirst());
            assertEquals(then, keyValues(restored, 0));
            assertTrue(
                    restored.run("lease", "timetolive", lease, "--keys").out().contains("granted with TTL(600s)"));
            assertEquals(then, keyValues(restored, middle));
            assertTrue(revisionAfterPut(restored) > last + 1);
        }
        try (var member = restored("last")) {
            assertEquals(
                    keyValues(tool, last),
                    keyValues(new ActdctlRunner(member.clientUrls().getFirst()), 0));
        }
        assertTrue(actdutl("backup", "restore", backup(), "--data-dir", directory.resolve("x"), "--at", last + 1)
                .startsWith("1 Error: cannot restore that point in time"));
    }

    private static long revisionAfterPut(ActdctlRunner tool) {
        var out = tool.run("put", "later", "x", "-w", "fields").out();
        return Long.parseLong(out.replaceAll("(?s).*\"Revision\" : ([0-9]+).*", "$1"));
    }

    @Test
    void serverAndRecorderRestart_seriesContinues() throws Exception {
        save(Duration.ZERO); // no file is created or deleted while the backup is copied
        awaitSaved(put("k", "1"));
        // The copy is like the backup of a killed process: its last file is not finished.
        var left = copyOf(backup(), directory.resolve("copy"));
        stopBackup();
        delete(backup());
        Files.move(left, backup());
        put("k", "2");
        tool.run("compaction", "2");
        save(Duration.ofSeconds(1));
        awaitSaved(put("k", "3"));
        var port = server.clientUrls().getFirst();
        server.close();
        await(() -> log.stream().anyMatch(line -> line.endsWith("retrying")));
        server = TestServer.start(directory.resolve("member"), port, peerUrl);
        long last = put("k", "4");
        awaitSaved(last);
        // The recorder also saves the hash of all changes up to the snapshot.
        await(() -> lastSnapshot() >= last);
        stopBackup();
        assertEquals(1, new BackupDirectory(backup()).series().size());
        var output = actdutl("backup", "verify", backup());
        assertTrue(output.startsWith("0 ") && !output.contains(" 0 replayed"), output);
        ForgedChanges.replaceValue(backup(), "3", "x");
        output = actdutl("backup", "verify", backup());
        assertTrue(output.startsWith("1 ") && output.contains("and the server had"), output);
    }

    /** A snapshot has no hash if the server stops right after sending it. */
    @Test
    void forgedChangeBeforeUnhashedSnapshot_isDetected() throws Exception {
        save(Duration.ofSeconds(1));
        awaitSaved(1);
        for (var value : List.of("1", "2")) {
            long revision = put("k", value);
            awaitSaved(revision);
            await(() -> lastSnapshot() >= revision);
        }
        stopBackup();
        ForgedChanges.removeHashesBefore(backup(), lastSnapshot());
        assertTrue(actdutl("backup", "verify", backup()).startsWith("0 "));
        ForgedChanges.replaceValue(backup(), "1", "x");
        var output = actdutl("backup", "verify", backup());
        assertTrue(output.startsWith("1 ") && output.contains("and the server had"), output);
    }

    @Test
    void killedWhileBeginningAFile_seriesContinues() throws Exception {
        save(Duration.ZERO);
        long saved = put("k", "1");
        awaitSaved(saved);
        stopBackup();
        var files = new BackupDirectory(backup());
        BackupDirectory.createChangeFile(files.series().getLast(), Instant.now(), saved + 1)
                .close();
        save(Duration.ZERO);
        awaitSaved(put("k", "2"));
        stopBackup();
        assertEquals(1, files.series().size());
    }

    @Test
    void missingChangeFile_isDetected() throws Exception {
        var ends = new ArrayList<Long>();
        for (int i = 0; i < 3; i++) {
            save(Duration.ofHours(1));
            awaitSaved(1);
            for (int j = 0; j < 2; j++) ends.add(put("k" + i, "v"));
            awaitSaved(ends.getLast());
            stopBackup();
        }
        var series = new BackupDirectory(backup()).series().getFirst();
        var whole = copyOf(backup(), directory.resolve("whole"));
        for (int lost = 0; lost < 2; lost++) {
            Files.delete(series.changes().get(lost).path());
            var gap = "changes from revision " + ends.get(2 * lost) + " to " + ends.get(2 * lost + 1) + " are missing";
            var output = actdutl("backup", "verify", backup());
            assertTrue(output.startsWith("1 ") && output.contains(gap), output);
            output = actdutl("backup", "restore", backup(), "--data-dir", directory.resolve("new"));
            assertTrue(output.startsWith("1 ") && output.contains(gap), output);
            delete(backup());
            copyOf(whole, backup());
        }
        Files.delete(series.changes().get(1).path());
        try (var member = restored("before", "--at", ends.get(1))) {
            assertEquals(
                    "k0\nv\n",
                    new ActdctlRunner(member.clientUrls().getFirst())
                            .run("get", "k", "--prefix")
                            .out());
        }
    }

    /** The server keeps the hash of a compacted revision from before the compaction; the snapshot has fewer records. */
    @Test
    void snapshotOfCompactedRevision_verifies() throws Exception {
        put("k", "1");
        long last = put("k", "2");
        tool.run("compaction", "--physical", Long.toString(last));
        save(Duration.ofHours(1));
        awaitSaved(last);
        stopBackup();
        var output = actdutl("backup", "verify", backup());
        assertTrue(output.startsWith("0 "), output);
    }

    @Test
    void changesCompactedWhileTheBackupIsStopped_seriesContinues() throws Exception {
        save(Duration.ZERO);
        awaitSaved(put("k", "1"));
        stopBackup();
        long compacted = put("k", "2");
        tool.run("compaction", Long.toString(put("k", "3")));
        save(Duration.ZERO);
        awaitSaved(put("k", "4"));
        stopBackup();
        var series = new BackupDirectory(backup()).series();
        assertEquals(1, series.size());
        assertEquals(1, series.getFirst().snapshots().size());
        assertEquals("k\n2\n", fromBackup("k", "--at", compacted));
    }

    @Test
    void dataDirectoryRolledBack_startsNewSeries() throws Exception {
        var url = server.clientUrls().getFirst();
        put("k", "1");
        server.close();
        var copy = copyOf(directory.resolve("member"), directory.resolve("copy"));
        server = TestServer.start(directory.resolve("member"), url, peerUrl);
        save(Duration.ZERO);
        awaitSaved(1);
        awaitSaved(put("k", "lost"));
        stopBackup();
        server.close();
        server = TestServer.start(copy, url, peerUrl);
        for (int i = 0; i < 5; i++) put("k", "other");
        save(Duration.ZERO);
        await(() -> log.stream().anyMatch(line -> line.contains("has changed: the store was restored")));
        stopBackup();
    }

    @Test
    void clusterBootstrappedAgain_isRefusedUntilItIsRestored() throws Exception {
        options = new BackupRecorder.Options(true, true);
        save(Duration.ZERO);
        awaitSaved(put("k", "saved"));
        var url = server.clientUrls().getFirst();
        server.close();
        server = TestServer.start(directory.resolve("empty"), url, peerUrl);
        await(() -> log.toString().contains("bootstrapped again"));
        stopBackup();
        assertTrue(tool.run("backup", "run", backup().toString()).err().contains("bootstrapped again"));

        save(Duration.ZERO);
        server.close();
        server = restored("restored", url, peerUrl);
        awaitSaved(put("later", "value"));
        stopBackup();
        assertEquals(2, new BackupDirectory(backup()).series().size());
        assertEquals("k\nsaved\n", fromBackup("k"));
    }

    @Test
    void clusterRestored_startsNewSeries() throws Exception {
        save(Duration.ofHours(1));
        awaitSaved(1);
        long first = put("k", "1");
        awaitSaved(put("k", "2"));
        stopBackup();
        var url = server.clientUrls().getFirst();
        server.close();
        server = restored("new", url, peerUrl, "--at", first, "--bump-revision=0");
        put("k", "other");
        save(Duration.ofHours(1));
        await(() -> log.stream().anyMatch(line -> line.contains("the store was restored")));
        await(() -> log.getLast().startsWith("saved a snapshot"));
        awaitSaved(put("k", "3"));
        stopBackup();
        var series = new BackupDirectory(backup()).series();
        assertEquals(2, series.size());
        assertTrue(actdutl("backup", "verify", backup()).startsWith("0 "));

        // Both histories have the revision after the restored one.
        var refused = actdutl("backup", "restore", backup(), "--data-dir", directory.resolve("x"), "--at", first + 1);
        assertTrue(refused.startsWith("1 Error: revision " + (first + 1) + " is ambiguous"), refused);
        for (var one : series) assertTrue(refused.contains("--series " + one.name()), refused);
        assertEquals(
                "k\nother\n",
                fromBackup("k", "--at", first + 1, "--series", series.getLast().name()));
        try (var member =
                restored("old", "--at", first + 1, "--series", series.getFirst().name())) {
            assertEquals(
                    "k\n2\n",
                    new ActdctlRunner(member.clientUrls().getFirst())
                            .run("get", "k")
                            .out());
        }
    }

    @Test
    void pageOfTheLogIsMissing_verifyAndRestoreFail() throws Exception {
        save(Duration.ZERO);
        awaitSaved(1);
        for (var value : List.of("first", "second")) awaitSaved(put("k", value));
        stopBackup();
        ForgedChanges.removeLogPages(backup(), "first");
        var output = actdutl("backup", "verify", backup());
        assertTrue(output.startsWith("1 ") && output.contains("log entries"), output);
        output = actdutl("backup", "restore", backup(), "--data-dir", directory.resolve("new"));
        assertTrue(output.startsWith("1 ") && output.contains("log entries"), output);
    }

    @Test
    void backupOfEtcd_hasOnlySnapshotsAndRefusesAnotherCluster() throws Exception {
        var url = TestServer.peerUrl();
        var etcd = startEtcd(url, "etcd");
        var actd = tool;
        tool = new ActdctlRunner(url);
        try {
            assertEquals(0, tool.run("get", "k", "--dial-timeout=2m").exitCode());
            save(Duration.ofSeconds(1));
            await(() -> log.size() > 1);
            long last = put("k", "1");
            await(() -> lastSnapshot() >= last);
            stopBackup();
            assertTrue(log.getFirst().contains("only snapshots are saved"), log::toString);
            var output = actdutl("backup", "verify", backup());
            assertTrue(output.startsWith("0 ") && output.contains(" 0 change files"), output);
            assertEquals("k\n1\n", fromBackup("k"));

            // The same cluster returns with a lower revision, as after a restore.
            etcd.destroyForcibly().waitFor();
            etcd = startEtcd(url, "restored");
            assertEquals(0, tool.run("get", "k", "--dial-timeout=2m").exitCode());
            save(Duration.ofSeconds(1));
            await(() -> log.getLast().startsWith("saved a snapshot of revision 1,"));
            stopBackup();
            assertEquals("k\n1\n", fromBackup("k", "--at", last));
        } finally {
            etcd.destroyForcibly().waitFor();
        }
        var error = actd.run("backup", "run", backup().toString()).err();
        assertTrue(error.contains("is the backup of cluster"), error);
    }

    private Process startEtcd(String url, String dataDir) throws Exception {
        return new ProcessBuilder(
                        Etcd.binary("etcd"),
                        "--data-dir=" + directory.resolve(dataDir),
                        "--listen-client-urls=" + url,
                        "--advertise-client-urls=" + url,
                        "--listen-peer-urls=" + TestServer.peerUrl())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private String fromBackup(Object... args) {
        var all = new ArrayList<>(List.of("get", "--backup", backup().toString()));
        for (var arg : args) all.add(arg.toString());
        var result = tool.run(all.toArray(String[]::new));
        return result.out() + result.err();
    }

    @Test
    void restoredMember_knowsTheTimesOfTheSnapshotAndOfLaterChanges() throws Exception {
        put("k", "1");
        var inSnapshot = Times.betweenWrites();
        long saved = put("k", "2");
        save(Duration.ofHours(1));
        awaitSaved(saved);
        awaitSaved(put("k", "3"));
        var inChanges = Times.betweenWrites();
        awaitSaved(put("k", "4"));
        stopBackup();
        try (var member = restored("last")) {
            var restored = new ActdctlRunner(member.clientUrls().getFirst());
            assertEquals("k\n1\n", restored.run("get", "k", "--at", inSnapshot).out());
            assertEquals("k\n3\n", restored.run("get", "k", "--at", inChanges).out());
        }
    }

    @Test
    void compactedRevision_isReadOnlyFromTheBackup() throws Exception {
        for (var key : List.of("k/a", "k/b", "k/c", "other")) put(key, "1");
        tool.run("del", "k/c");
        save(Duration.ofHours(1));
        awaitSaved(1);
        tool.run("del", "k/b");
        long wanted = put("k/d", "2");
        var then = keyValues(tool, wanted);
        put("k/a", "3");
        long last = put("k/d", "4");
        awaitSaved(last);
        stopBackup();
        tool.run("del", "k/d");
        tool.run("compaction", Long.toString(last));

        assertEquals(
                "revision " + (last + 1) + ", deleted\nrevision " + last + ", version 2\n4\n",
                tool.run("history", "k/d").out().replaceAll(", " + Times.TIME, ""));
        assertEquals(
                then, fromBackup("", "--prefix", "--at", wanted, "-w", "json").replaceFirst(".*?\"kvs\"", ""));
        assertEquals("k/a\n1\n", fromBackup("k/", "--prefix", "--rev", wanted, "--limit", 1));
        assertEquals("k/d\n4\nk/a\n3\n", fromBackup("k/", "--prefix", "--order", "DESCEND"));
    }

    private static Path copyOf(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (var file : files.toList()) Files.copy(file, to.resolve(from.relativize(file)));
        }
        return to;
    }

    private static void delete(Path directory) throws IOException {
        try (var files = Files.walk(directory)) {
            for (var file : files.sorted(java.util.Comparator.reverseOrder()).toList()) Files.delete(file);
        }
    }
}
