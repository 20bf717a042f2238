package io.actd.extensions.backup.tool;

import static io.actd.cli.actdutl.ActdutlRunner.actdutl;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.extensions.api.tool.TestKey;
import io.actd.extensions.backup.files.Backup;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.RetentionPolicy;
import io.actd.extensions.backup.files.S3Server;
import io.actd.extensions.backup.files.Spool;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.node.Actd;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Encrypted snapshots and backups of a real member. No writer gets a private key. */
@Tag("slow")
class EncryptedBackupTest {
    private static final String SECRET = "Qz7-secret-value";

    @TempDir
    Path directory;

    private final List<String> log = new CopyOnWriteArrayList<>();
    private final List<Run> runs = new ArrayList<>();
    private String peerUrl;
    private Actd server;
    private ActdctlRunner tool;
    private TestKey key;
    private TestKey otherKey;
    private Path backup;
    private long revision = 1;

    @BeforeEach
    void start() throws Exception {
        peerUrl = TestServer.peerUrl();
        startMember(directory.resolve("member"));
        key = TestKey.create(directory.resolve("key"));
        otherKey = TestKey.create(directory.resolve("other"));
        backup = directory.resolve("backup");
        put();
    }

    private void startMember(Path dataDir) throws Exception {
        server = TestServer.start(dataDir, "http://127.0.0.1:0", peerUrl);
        tool = new ActdctlRunner(server.clientUrls().getFirst());
    }

    @AfterEach
    void stop() throws Exception {
        for (var run : runs) run.stop();
        server.close();
    }

    @Test
    void snapshotSave_opensWithEachKeyAndTheUsualTool() throws Exception {
        var file = Files.createDirectory(backup).resolve("snapshot");
        var saved = tool.run("snapshot", "save", file.toString(), key.encryptFlag(), otherKey.encryptFlag());
        assertEquals(0, saved.exitCode(), saved::toString);
        assertNoPlainCopy(backup);

        var opened = Files.write(directory.resolve("opened.db"), otherKey.decryptWithTool(file));
        assertContains(", 2, 1, ", actdutl("snapshot", "status", opened));
        assertEquals(actdutl("snapshot", "status", opened), actdutl("snapshot", "status", file, key.decryptFlag()));
        assertContains("is encrypted: pass --decrypt-with", actdutl("snapshot", "status", file));
        assertContains("is not encrypted in", actdutl("snapshot", "status", opened, key.decryptFlag()));
        var wrong = TestKey.create(directory.resolve("wrong"));
        assertContains("is not encrypted to any of the keys", restore("snapshot", file, wrong.decryptFlag()));
        assertRestoresTheSource("snapshot", file, key.decryptFlag());
    }

    @Test
    void restartedBackup_continuesItsSeriesAndServesAllReaders() throws Exception {
        record(key);
        put();
        var run = new Run(key);
        put();
        run.awaitSaved();
        assertEquals(1, series().size(), log::toString);
        assertFalse(series().getFirst().changes().getLast().isFinished());

        var from = "--backup=" + backup;
        assertContains("0 " + backup + " is valid", actdutl("backup", "verify", backup, key.decryptFlag()));
        assertContains("\"lastRevision\":" + revision + ",", actdutl("backup", "list", backup, "-w", "json"));
        assertEquals(tool.run("get", "k", "--prefix"), tool.run("get", "k", "--prefix", from, key.decryptFlag()));
        assertEquals(
                tool.run("changes", "--from", "2").out(),
                tool.run("changes", "--from", "2", from, key.decryptFlag()).out());
        assertContains(
                "0 to update, 2 to delete",
                tool.run("undo", "k", "--to", "3", "--dry-run", from, key.decryptFlag())
                        .out());
        assertContains(
                "is encrypted: pass --decrypt-with", tool.run("get", "k", from).err());
        for (var command : List.of("verify", "list")) {
            assertContains(
                    "is not encrypted to any of the keys", actdutl("backup", command, backup, otherKey.decryptFlag()));
        }
        assertNoPlainCopy(backup);
        run.stop();

        var changes =
                key.decryptWithTool(series().getFirst().changes().getLast().path());
        assertArrayEquals("actdchg1".getBytes(StandardCharsets.US_ASCII), Arrays.copyOf(changes, 8));
        assertRestoresTheSource("backup", backup, key.decryptFlag());
    }

    @Test
    void filesOfAKilledWriter_areRestoredAndContinued() throws Exception {
        var killed = directory.resolve("killed");
        var run = new Run(key);
        run.awaitSaved();
        put();
        run.awaitSaved();
        copy(backup, killed);
        run.stop();
        backup = killed;
        assertContains("revision " + revision + ",", restore("backup", backup, key.decryptFlag()));

        record(key);
        assertEquals(1, series().size(), log::toString);
        assertContains("0 " + backup + " is valid", actdutl("backup", "verify", backup, key.decryptFlag()));
        assertRestoresTheSource("backup", backup, key.decryptFlag());
    }

    @Test
    void changedCutOrMissingFile_failsTheVerificationAndTheRestore() throws Exception {
        record(key);
        record(key);
        record(key);
        var series = series().getFirst();
        var files = new ArrayList<>(List.of(series.snapshots().getFirst().path(), backup.resolve("manifest")));
        series.changes().forEach(file -> files.add(file.path()));
        for (var file : files) {
            var bytes = Files.readAllBytes(file);
            var changed = bytes.clone();
            changed[bytes.length - 3] ^= 1;
            for (var damaged : List.of(changed, Arrays.copyOf(bytes, bytes.length - 3))) {
                Files.write(file, damaged);
                assertRefused(file.getFileName() + " is corrupt");
            }
            Files.delete(file);
            assertRefused("missing");
            Files.write(file, bytes);
        }
        assertContains("0 " + backup + " is valid", actdutl("backup", "verify", backup, key.decryptFlag()));

        Files.delete(series.changes().getLast().path());
        assertContains("Warning: the last change file", actdutl("backup", "list", backup));
        assertContains("0 restored", restore("backup", backup, key.decryptFlag(), "--at=3"));
    }

    private void assertRefused(String reason) {
        for (var output : List.of(
                actdutl("backup", "verify", backup, key.decryptFlag()), restore("backup", backup, key.decryptFlag()))) {
            assertTrue(output.startsWith("1 "), output);
            assertContains(reason, output);
        }
    }

    @Test
    void rotatedKey_restoresAloneAndTheRetentionRemovesTheOldFiles() throws Exception {
        record(key);
        record(otherKey);
        assertEquals(2, series().size(), log::toString);
        assertContains("0 restored", restore("backup", backup, otherKey.decryptFlag()));
        assertContains("is not encrypted to any", restore("backup", backup, otherKey.decryptFlag(), "--at=2"));
        assertContains(" is valid", actdutl("backup", "verify", backup, key.decryptFlag(), otherKey.decryptFlag()));

        var run = new Run(
                new BackupDestination.Local(backup, RetentionPolicy.parse("0h")), Duration.ofMillis(100), otherKey);
        run.await(() -> series().size() == 1);
        run.stop();
        assertContains("0 " + backup + " is valid", actdutl("backup", "verify", backup, otherKey.decryptFlag()));
    }

    @Test
    void plainAndEncryptedFiles_areNeverMixed() throws Exception {
        record(key);
        assertContains("has an encrypted backup: pass --encrypt-to", runFails(backup.toString()));
        assertContains("--encrypt-to is empty", runFails(backup.toString(), "--encrypt-to="));

        var plain = directory.resolve("plain");
        new ContinuousBackup(tool.endpoint(), "", plain).close();
        assertContains("has a backup that is not encrypted", runFails(plain.toString(), key.encryptFlag()));
        assertContains("is not encrypted, although", restore("backup", plain, key.decryptFlag()));

        var snapshot =
                new BackupDirectory(plain).series().getFirst().snapshots().getFirst();
        Files.copy(
                snapshot.path(),
                series().getFirst().directory().resolve(snapshot.path().getFileName()));
        assertContains("is not encrypted, although", restore("backup", backup, key.decryptFlag()));
        assertContains("is encrypted: pass --decrypt-with", restore("backup", backup));
    }

    @Test
    void clusterRolledBackToACopy_startsANewSeries() throws Exception {
        server.close();
        copy(directory.resolve("member"), directory.resolve("copy"));
        startMember(directory.resolve("member"));
        record(key);
        server.close();
        Files.move(directory.resolve("member"), directory.resolve("abandoned"));
        startMember(Files.move(directory.resolve("copy"), directory.resolve("member")));
        for (int i = 0; i < 5; i++) put();

        var run = new Run(key);
        run.await(() -> series().size() == 2);
        assertContains("has changed: the store was restored", log.toString());
    }

    @Test
    void bucket_isContinuedOnANewMachineWithRetention() throws Exception {
        var url = "s3://backups/encrypted";
        try (var s3 = new S3Server(S3Server.Kind.MINIO, directory.resolve("s3"))) {
            for (var machine : List.of("first", "second")) {
                log.clear();
                put();
                var spool = new Spool(url, directory.resolve(machine), log::add);
                var uploader = new BackupUploader(
                        spool, Duration.ofSeconds(1), 1 << 30, RetentionPolicy.parse("0h"), log::add);
                var run = new Run(uploader, Duration.ofSeconds(1), key);
                run.await(() -> log.stream().anyMatch(line -> line.startsWith("uploaded the snapshot")));
                put();
                run.awaitSaved();
                run.stop();
                assertNoPlainCopy(directory.resolve(machine));
            }
            try (var bucket = Backup.open(url, log::add)) {
                assertEquals(1, bucket.series().size());
                assertEquals(1, bucket.series().getFirst().snapshots().size());
            }
            assertContains("has an encrypted backup", runFails(url, "--spool-dir=" + directory.resolve("third")));
            assertContains("0 " + url + " is valid", actdutl("backup", "verify", url, key.decryptFlag()));
            assertRestoresTheSource("backup", url, key.decryptFlag());

            try (var bucket = Backup.open(url, log::add)) {
                s3.delete("encrypted/"
                        + bucket.series().getFirst().changes().getLast().path());
            }
            assertContains("the last change file", actdutl("backup", "verify", url, key.decryptFlag()));
        }
    }

    /** A {@code backup run} on its own thread. */
    private final class Run {
        private final BackupDestination destination;
        private final BackupRecorder recorder;
        private final FutureTask<Void> task;

        Run(TestKey to) {
            this(new BackupDestination.Local(backup, null), Duration.ZERO, to);
        }

        Run(BackupDestination destination, Duration snapshotEvery, TestKey to) {
            this.destination = destination;
            var settings = new RpcClient.Settings(
                    List.of(URI.create(tool.endpoint())),
                    new TlsOptions(null, null, null, false),
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(30),
                    "",
                    "",
                    "");
            var options = new BackupRecorder.Options(false, false, to.publicKeys());
            recorder = new BackupRecorder(settings, destination, snapshotEvery, options, log::add);
            task = new FutureTask<>(() -> {
                recorder.run();
                return null;
            });
            runs.add(this);
            Thread.ofPlatform().daemon().start(task);
        }

        /** Waits until this run has a snapshot, and a file of its own with the last write. */
        void awaitSaved() throws Exception {
            await(() -> {
                var all = Files.exists(destination.directory().path())
                        ? destination.directory().series()
                        : List.<BackupSeries>of();
                return !all.isEmpty()
                        && !all.getLast().snapshots().isEmpty()
                        && all.getLast().lastRevision() == revision
                        && !all.getLast().changes().getLast().isFinished()
                        && (destination instanceof BackupUploader // a spool has no manifest
                                || destination.directory().losses().isEmpty());
            });
        }

        void await(Callable<Boolean> condition) throws Exception {
            long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
            while (!holds(condition)) {
                if (task.isDone()) task.get();
                assertTrue(System.nanoTime() < deadline, log::toString);
                TimeUnit.MILLISECONDS.sleep(20);
            }
        }

        private static boolean holds(Callable<Boolean> condition) throws Exception {
            try {
                return condition.call();
            } catch (NoSuchFileException e) {
                return false; // the run has just deleted it
            }
        }

        void stop() throws Exception {
            recorder.stop();
            task.get(1, TimeUnit.MINUTES);
        }
    }

    /** Runs a backup for one write. */
    private void record(TestKey to) throws Exception {
        var run = new Run(to);
        run.awaitSaved();
        put();
        run.awaitSaved();
        run.stop();
    }

    private void put() {
        assertEquals(0, tool.run("put", "k" + ++revision, SECRET).exitCode());
    }

    private List<BackupSeries> series() throws IOException {
        return new BackupDirectory(backup).series();
    }

    private String runFails(String location, String... flags) {
        var args = new ArrayList<>(List.of("backup", "run", location));
        args.addAll(List.of(flags));
        var result = tool.run(args.toArray(String[]::new));
        assertTrue(result.exitCode() > 0, result::toString);
        return result.err();
    }

    private String restore(String kind, Object source, String... flags) {
        return restoreTo(directory.resolve("restored" + System.nanoTime()), kind, source, flags);
    }

    private String restoreTo(Path dataDir, String kind, Object source, String... flags) {
        var args = new ArrayList<Object>(List.of(kind, "restore", source, "--data-dir=" + dataDir));
        args.addAll(List.of("--initial-cluster=default=" + peerUrl, "--initial-advertise-peer-urls=" + peerUrl));
        args.addAll(List.of(flags));
        var output = actdutl(args.toArray());
        assertFalse(Files.exists(dataDir.resolveSibling(dataDir.getFileName() + ".part")));
        return output;
    }

    private void assertRestoresTheSource(String kind, Object source, String flag) throws Exception {
        var expected = tool.run("get", "k", "--prefix");
        assertContains("k" + revision + "\n" + SECRET, expected.out());
        assertContains("0 restored", restoreTo(directory.resolve("restored"), kind, source, flag));
        server.close();
        startMember(directory.resolve("restored"));
        assertEquals(expected, tool.run("get", "k", "--prefix"));
    }

    private static void assertNoPlainCopy(Path root) throws IOException {
        try (var files = Files.walk(root)) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                assertFalse(Files.readString(file, StandardCharsets.ISO_8859_1).contains(SECRET), file::toString);
            }
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (var file : files.toList()) {
                if (!file.endsWith("manifest.part")) Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
