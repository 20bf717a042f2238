package io.actd.extensions.backup.tool;

import static io.actd.cli.actdutl.ActdutlRunner.actdutl;
import static io.actd.extensions.backup.tool.BackupTest.keyValues;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.cli.actdctl.Actdctl;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.extensions.backup.files.Backup;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.RetentionPolicy;
import io.actd.extensions.backup.files.S3Server;
import io.actd.extensions.backup.files.S3Server.Kind;
import io.actd.extensions.backup.files.Spool;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Backups of a real member to real S3 servers (k3s#2838). */
@Tag("slow")
class S3BackupTest {
    private static final long LARGE = 1 << 30;

    /** The tests share this server, each with a prefix of its own. */
    private static S3Server minio;

    @TempDir
    Path directory;

    private final String url = "s3://backups/" + UUID.randomUUID();
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private S3Server s3;
    private TcpProxy proxy;
    private TcpProxy memberProxy;
    private BackupRecorder.Options options = new BackupRecorder.Options(false, false);
    private ActdctlRunner tool;
    private long revision = 1;

    @BeforeAll
    static void startMinio(@TempDir Path data) throws Exception {
        minio = new S3Server(Kind.MINIO, data);
    }

    @AfterAll
    static void stopMinio() throws InterruptedException {
        minio.close();
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    private void start(Kind kind) throws Exception {
        s3 = kind == Kind.MINIO ? minio : closeLater(new S3Server(kind, directory.resolve("s3")));
        S3Server.configure(s3.url(), S3Server.USER);
        proxy = closeLater(new TcpProxy(s3.url()));
        tool = new ActdctlRunner(closeLater(TestServer.start(directory.resolve("member")))
                .clientUrls()
                .getFirst());
        memberProxy = closeLater(new TcpProxy(tool.endpoint()));
    }

    @AfterEach
    void stop() throws Exception {
        for (var resource : resources) resource.close();
    }

    /** The other tests continue and restore backups on the other servers. */
    static List<Kind> kinds() {
        return TestSize.of(List.of(Kind.SEAWEEDFS), List.of(Kind.values()));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void backupContinuedOnANewMachine_restoreEqualsTheSource(Kind kind) throws Exception {
        start(kind);
        put();
        var first = new Run("first");
        awaitLog("uploaded the snapshot");
        put();
        first.awaitSpooled();
        first.stop();
        put();
        var second = new Run("second");
        second.awaitSpooled();
        second.stop();

        if (kind == Kind.SEAWEEDFS) {
            S3Server.configure(s3.url(), S3Server.READER);
            assertRunFails(tool, url, "cannot write " + url + "/probe: the credentials do not permit this");
        }
        assertRestoresTheSource(1);
        assertEquals(1, series().getFirst().snapshots().size());
        assertEquals(
                "k3\nv\n", tool.run("get", "k3", "--backup", url, "--at", "3").out());
        assertEquals(
                tool.run("changes", "--from", "2").out(),
                tool.run("changes", "--from", "2", "--backup", url).out());
        var preview = tool.run("undo", "k", "--to", "3", "--dry-run", "--backup", url);
        assertTrue(preview.out().contains("0 to update, 1 to delete\n"), preview::toString);
        S3Server.configure(s3.url(), S3Server.USER);
        assertRunFails(tool, "s3://missing/prod", "the bucket does not exist");
        S3Server.configure(s3.url(), "unknown");
        assertRunFails(tool, url, "the credentials are not valid");
    }

    @Test
    void restoreChangesTheClusterId_followRestoreAddsASeries() throws Exception {
        start(Kind.MINIO);
        options = new BackupRecorder.Options(true, true);
        put();
        var first = new Run("first");
        awaitLog("uploaded the snapshot");
        first.stop();
        var peer = TestServer.peerUrl();
        var dataDir = directory.resolve("successor");
        assertContains(
                "restored " + url,
                actdutl(
                        "backup",
                        "restore",
                        url,
                        "--data-dir=" + dataDir,
                        "--initial-cluster=default=" + peer,
                        "--initial-advertise-peer-urls=" + peer));
        tool = new ActdctlRunner(closeLater(TestServer.start(dataDir, "http://127.0.0.1:0", peer))
                .clientUrls()
                .getFirst());
        memberProxy = closeLater(new TcpProxy(tool.endpoint()));
        assertRunFails(tool, url, "use another prefix");

        log.clear();
        put();
        var second = new Run("second");
        awaitLog("uploaded the snapshot");
        second.stop();
        assertRestoresTheSource(2);
    }

    @Test
    void outageWithCompactionAndRestart_stallsTheMetricAndLeavesNoGap() throws Exception {
        start(Kind.MINIO);
        var first = new Run("spool");
        awaitLog("uploaded the snapshot");
        await(() -> first.progressSeconds() > 0);
        proxy.pause();
        long pausedSeconds = Instant.now().getEpochSecond();
        await(() -> {
            put();
            return first.spooled().changes().size() > 3;
        });
        proxy.rejectConnections();
        proxy.resume();
        awaitLog("retrying");
        assertTrue(first.progressSeconds() <= pausedSeconds);
        assertContains(
                "the next run uploads the rest",
                assertThrows(ExecutionException.class, first::stop).getMessage());

        var second = new Run("spool");
        put();
        second.awaitSpooled();
        compact();
        proxy.acceptConnections();
        await(() -> second.progressSeconds() > pausedSeconds);
        second.stop();
        assertRestoresTheSource(1);
        assertEquals(1, second.spooled().changes().size());
        assertEquals(0, Files.size(second.spooled().snapshots().getLast().path()));
    }

    @Test
    void spoolIsFull_recordingPausesAndThenContinuesTheSeries() throws Exception {
        start(Kind.MINIO);
        var run = new Run("spool", 50_000, Duration.ZERO, null);
        awaitLog("uploaded the snapshot");
        proxy.rejectConnections();
        var incompressible = new byte[50_000];
        new Random(0).nextBytes(incompressible);
        put(Base64.getEncoder().encodeToString(incompressible));
        awaitLog("the spool is full");
        put();
        put();
        compact();
        proxy.acceptConnections();
        run.awaitSpooled();
        run.stop();
        assertRestoresTheSource(1);
    }

    @Test
    void clusterIsLost_itsLastChangesAreUploaded() throws Exception {
        start(Kind.MINIO);
        var run = new Run("spool");
        awaitLog("uploaded the snapshot");
        put();
        run.awaitSpooled();
        memberProxy.rejectConnections();
        await(this::isUploaded);
    }

    @Test
    void clusterIsLostDuringAnOutage_nextRunUploadsTheSpool() throws Exception {
        start(Kind.MINIO);
        var run = new Run("spool");
        awaitLog("uploaded the snapshot");
        proxy.rejectConnections();
        put();
        run.awaitSpooled();
        assertThrows(ExecutionException.class, run::stop);
        memberProxy.rejectConnections();
        proxy.acceptConnections();
        assertThrows(ExecutionException.class, new Run("spool")::join);
        assertTrue(isUploaded());
    }

    @Test
    void secondWriter_takesOverUnlessItHasAnotherCluster() throws Exception {
        start(Kind.RCLONE); // ignores If-None-Match
        var first = new Run("first");
        awaitLog("uploaded the snapshot");
        try (var other = TestServer.start(directory.resolve("other"))) {
            assertRunFails(new ActdctlRunner(other.clientUrls().getFirst()), url, "is the backup of cluster");
        }
        put();
        await(this::isUploaded);

        var second = new Run("second");
        await(() -> {
            put();
            return first.task.isDone();
        });
        for (var replaced : List.of(first, new Run("first"))) {
            assertContains(
                    "has taken over",
                    assertThrows(ExecutionException.class, replaced::join).getMessage());
        }
        second.awaitSpooled();
        second.stop();
        assertRestoresTheSource(1);
    }

    @Test
    void retention_deletesExpiredObjects() throws Exception {
        start(Kind.MINIO);
        var run = new Run("spool", LARGE, Duration.ofSeconds(1), RetentionPolicy.parse("0h"));
        awaitLog("uploaded the snapshot");
        await(() -> {
            put();
            var changes = series().getFirst().changes();
            return !changes.isEmpty() && changes.getFirst().firstRevision() > 2;
        });
        run.awaitSpooled();
        run.stop();
        assertEquals(1, series().getFirst().snapshots().size());
        assertRestoresTheSource(1);
    }

    @Test
    void processIsKilled_bucketIsValidAndTheNextRunContinues() throws Exception {
        start(Kind.MINIO);
        var builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Actdctl.class.getName(),
                "backup",
                "run",
                url,
                "--upload-every=1s",
                "--spool-dir=" + directory.resolve("spool"));
        builder.environment().clear();
        builder.environment().putAll(tool.environment());
        builder.environment()
                .putAll(Map.of(
                        "AWS_ENDPOINT_URL_S3",
                        s3.url(),
                        "AWS_ACCESS_KEY_ID",
                        S3Server.USER,
                        "AWS_SECRET_ACCESS_KEY",
                        S3Server.SECRET,
                        "AWS_EC2_METADATA_DISABLED",
                        "true"));
        var output = directory.resolve("output");
        var process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        closeLater(process::destroyForcibly);
        await(() -> !process.isAlive() || Files.readString(output).contains("uploaded the snapshot"));
        assertTrue(process.isAlive(), Files.readString(output));
        await(() -> {
            put();
            return series().getFirst().changes().size() > 1;
        });
        process.destroyForcibly().waitFor();
        assertContains("is valid", actdutl("backup", "verify", url));

        put();
        var run = new Run("spool");
        run.awaitSpooled();
        run.stop();
        assertRestoresTheSource(1);
    }

    /** A {@code backup run} that reaches the member and the object store through the proxies. */
    private final class Run {
        final Spool spool;
        final BackupRecorder recorder;
        final FutureTask<Void> task;
        final URI metrics;

        Run(String spoolName) throws Exception {
            this(spoolName, LARGE, Duration.ZERO, null);
        }

        Run(String spoolName, long spoolBytes, Duration snapshotEvery, RetentionPolicy retention) throws Exception {
            S3Server.configure(proxy.url(), S3Server.USER);
            spool = new Spool(url, directory.resolve(spoolName), log::add);
            S3Server.configure(s3.url(), S3Server.USER);
            var settings = new RpcClient.Settings(
                    List.of(URI.create(memberProxy.url())),
                    new TlsOptions(null, null, null, false),
                    Duration.ofSeconds(5),
                    Duration.ofSeconds(20),
                    "",
                    "",
                    "");
            var uploader = new BackupUploader(spool, Duration.ofSeconds(1), spoolBytes, retention, log::add);
            recorder = new BackupRecorder(settings, uploader, snapshotEvery, options, log::add);
            var server = recorder.metrics().serve("127.0.0.1:0");
            metrics = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/metrics");
            task = new FutureTask<>(() -> {
                recorder.run();
                return null;
            });
            var thread = Thread.ofPlatform().daemon().start(task);
            closeLater(() -> {
                recorder.stop();
                server.stop(0);
                thread.join(Duration.ofMinutes(1));
            });
        }

        long progressSeconds() {
            return Long.parseLong(BackupTest.scrape(metrics).replaceAll("(?s).*timestamp_seconds ([0-9]+).*", "$1"));
        }

        BackupSeries spooled() throws IOException {
            return spool.directory().series().getLast();
        }

        void awaitSpooled() throws Exception {
            await(() -> {
                if (task.isDone()) join();
                return !spool.isNew() && hasLastWrite(spool.directory());
            });
        }

        void stop() throws Exception {
            recorder.stop();
            join();
        }

        void join() throws Exception {
            task.get(1, TimeUnit.MINUTES);
        }
    }

    private void put() throws IOException {
        put("v");
    }

    private void put(String value) throws IOException {
        // The revision jumps after a restore, so it cannot be counted.
        var result = tool.run("put", "k" + (revision + 1), value, "-w", "json");
        assertEquals(0, result.exitCode());
        revision =
                new ObjectMapper().readTree(result.out()).at("/header/revision").asLong();
    }

    private void compact() {
        assertEquals(0, tool.run("compaction", Long.toString(revision)).exitCode());
    }

    private List<BackupSeries> series() throws IOException {
        try (var backup = Backup.open(url, log::add)) {
            return backup.series();
        }
    }

    private boolean isUploaded() throws IOException {
        try (var backup = Backup.open(url, log::add)) {
            return hasLastWrite(backup);
        }
    }

    private boolean hasLastWrite(Backup backup) {
        try (var last = backup.series().getLast().readLast()) {
            return last != null && last.revision() == revision;
        } catch (IOException e) {
            return false; // the file was just renamed, or rclone is still receiving it
        }
    }

    private void assertRestoresTheSource(int seriesCount) throws Exception {
        assertEquals(seriesCount, series().size(), log::toString);
        assertContains("0 " + url + " is valid", actdutl("backup", "verify", url));
        assertContains("\"lastRevision\":" + revision + ",", actdutl("backup", "list", url, "-w", "json"));
        var peer = TestServer.peerUrl();
        var dataDir = directory.resolve("restored");
        assertContains(
                "restored " + url,
                actdutl(
                        "backup",
                        "restore",
                        url,
                        "--data-dir=" + dataDir,
                        "--initial-cluster=default=" + peer,
                        "--initial-advertise-peer-urls=" + peer));
        try (var member = TestServer.start(dataDir, "http://127.0.0.1:0", peer)) {
            assertEquals(
                    keyValues(tool, 0),
                    keyValues(new ActdctlRunner(member.clientUrls().getFirst()), 0));
        }
    }

    private void assertRunFails(ActdctlRunner cluster, String destination, String error) {
        var result = assertTimeoutPreemptively(
                Duration.ofMinutes(1),
                () -> cluster.run("backup", "run", destination, "--spool-dir=" + directory.resolve("refused")));
        assertContains(error, result.err());
        assertEquals(1, result.exitCode());
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }

    private void awaitLog(String text) throws Exception {
        await(() -> log.stream().anyMatch(line -> line.contains(text)));
    }

    private void await(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
        while (!condition.call()) {
            assertTrue(System.nanoTime() < deadline, log::toString);
            TimeUnit.MILLISECONDS.sleep(200);
        }
    }
}
