package io.actd.junit5;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Creates the clusters of a test run. They share the server's classes and a temporary directory, which is deleted after
 * the run.
 */
@SuppressWarnings("deprecation") // JUnit before 5.13 closes only resources of this type
final class ClusterFactory implements ExtensionContext.Store.CloseableResource, AutoCloseable {
    private static final String PREFIX = "actd-junit5-";

    private final Path dir;
    private final ServerLauncher launcher;
    private final Map<ActdTest, CompletableFuture<ActdCluster>> early = new ConcurrentHashMap<>();
    private final Queue<CompletableFuture<Void>> pendingStops = new ConcurrentLinkedQueue<>();

    ClusterFactory() throws IOException {
        deleteLeftovers(Path.of(System.getProperty("java.io.tmpdir")));
        dir = Files.createTempDirectory(PREFIX + ProcessHandle.current().pid() + "-");
        launcher = new ServerLauncher(Files.createDirectory(dir.resolve("lib")));
    }

    /** Starts a cluster in the background, for the next {@link #start} with an equal annotation. */
    void startEarly(ActdTest wanted) {
        early.put(wanted, CompletableFuture.supplyAsync(() -> startNew(wanted), task -> new Thread(task, "actd-start")
                .start()));
    }

    /** An unused cluster that serves clients. */
    ActdCluster start(ActdTest wanted) {
        var started = early.remove(wanted);
        return started == null ? startNew(wanted) : started.join();
    }

    private ActdCluster startNew(ActdTest wanted) {
        var cluster = create(wanted);
        if (wanted.members() == 0) return cluster;
        var started = cluster.start();
        try (var client = cluster.connect()) {
            client.async().get("ready"); // loads the client's classes while the members load theirs
            started.join();
            return cluster;
        } catch (RuntimeException e) {
            stop(cluster);
            throw e;
        }
    }

    private ActdCluster create(ActdTest wanted) {
        try {
            return new ActdCluster(launcher, wanted, Files.createTempDirectory(dir, "cluster"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops a cluster and deletes its data in the background. */
    void stop(ActdCluster cluster) {
        pendingStops.add(cluster.close().thenRun(() -> Directories.delete(cluster.dir())));
    }

    @Override
    public void close() {
        early.values().forEach(unused -> unused.thenAccept(this::stop)
                .exceptionally(failed -> null)
                .join());
        pendingStops.forEach(CompletableFuture::join);
        launcher.close();
        Directories.delete(dir);
    }

    /**
     * Deletes the directories of killed test runs. It waits a day, because a process in another container is not
     * visible.
     */
    private static void deleteLeftovers(Path temporary) throws IOException {
        var yesterday = FileTime.from(Instant.now().minus(Duration.ofDays(1)));
        try (var left = Files.newDirectoryStream(temporary, PREFIX + "[0-9]*-*")) {
            for (var dir : left) {
                long pid = Long.parseLong(dir.getFileName().toString().split("-")[2]);
                if (ProcessHandle.of(pid).isPresent()) continue;
                try {
                    if (Files.getLastModifiedTime(dir).compareTo(yesterday) < 0) Directories.delete(dir);
                } catch (IOException | UncheckedIOException e) {
                    // it belongs to another user, or another test run is deleting it
                }
            }
        }
    }
}
