package io.actd.extensions.backup.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdutl.Actdutl;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.backup.LogPages;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;

/** Runs {@code actdctl backup run} and {@code actdutl backup restore} within a test. */
public final class ContinuousBackup implements AutoCloseable {
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final RpcClient.Settings settings;
    private final BackupDirectory directory;
    private final BackupRecorder recorder;
    private final FutureTask<Void> running;

    /**
     * Starts a backup in a new directory, and waits for its only snapshot.
     *
     * @param rootPassword used while authentication is enabled
     */
    public ContinuousBackup(String endpoint, String rootPassword, Path path) throws Exception {
        this(endpoint, rootPassword, path, Duration.ZERO);
    }

    /** Starts or continues a backup, and waits until it has a snapshot. */
    public ContinuousBackup(String endpoint, String rootPassword, Path path, Duration snapshotEvery) throws Exception {
        this(endpoint, "root", rootPassword, path, snapshotEvery);
    }

    /** Like the other constructors, as any user. */
    public ContinuousBackup(String endpoint, String user, String password, Path path, Duration snapshotEvery)
            throws Exception {
        boolean isNew = !Files.exists(path.resolve("cluster"));
        settings = new RpcClient.Settings(
                List.of(URI.create(endpoint)),
                new TlsOptions(null, null, null, false),
                Duration.ofSeconds(5),
                Duration.ofSeconds(20),
                user,
                password,
                "");
        directory = new BackupDirectory(path);
        recorder = new BackupRecorder(settings, new BackupDestination.Local(path, null), snapshotEvery, log::add);
        running = new FutureTask<>(() -> {
            recorder.run();
            return null;
        });
        Thread.ofPlatform().daemon().start(running);
        if (isNew) await(() -> log.stream().anyMatch(line -> line.startsWith("saved a snapshot")));
    }

    public void awaitSnapshot(long revision) throws Exception {
        await(() -> series().snapshots().getLast().revision() >= revision);
    }

    /** Waits until the backup has everything that the cluster has acknowledged. */
    public void awaitSaved() throws Exception {
        try (var client = new RpcClient(settings)) {
            BackupRecorder.currentHeader(client);
            var end = LogFetcher.atEnd(client);
            await(() -> {
                try (var saved = series().readLast()) {
                    return saved.revision() >= end.revision()
                            && LogPages.lastIndex(saved.lastLogPage())
                                    >= end.position().getAfterIndex();
                }
            });
        }
    }

    public BackupSeries series() throws IOException {
        return directory.series().getLast();
    }

    /** Creates the data directory of a single member named {@code default}, and returns the command's messages. */
    public String restore(Path dataDir, String peerUrl, String... flags) {
        var args = new ArrayList<>(List.of("backup", "restore", directory.path().toString(), "--data-dir=" + dataDir));
        Collections.addAll(args, "--initial-cluster=default=" + peerUrl, "--initial-advertise-peer-urls=" + peerUrl);
        Collections.addAll(args, flags);
        var out = new StringWriter();
        var line = new CommandLine(new Actdutl()).setErr(new PrintWriter(out));
        assertEquals(0, CommandRunner.run(line, args.toArray(String[]::new)), out::toString);
        return out.toString();
    }

    private void await(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
        while (!condition.call()) {
            if (running.isDone()) running.get();
            assertTrue(System.nanoTime() < deadline, log::toString);
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    /** Stops the backup, which can still be restored. */
    @Override
    public void close() throws Exception {
        recorder.stop();
        running.get(30, TimeUnit.SECONDS);
    }
}
