package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.persistence.testkit.FailpointSchedule;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * Slows down a member's WAL syncs through a failpoint, while a trigger file exists.
 *
 * @param delay the time that each slow sync takes
 */
record SlowDisk(Path triggerFile, Duration delay) {
    private static final double LONG_SYNC_SECONDS = 0.5;
    private static final String SYNCS = "etcd_disk_wal_fsync_duration_seconds";

    /** The environment variables with which the process can have slow syncs. */
    Map<String, String> environment() {
        return FailpointSchedule.environment("wal-in-sync=sleep(" + delay.toMillis() + ")@" + triggerFile);
    }

    /** Makes syncs slow, and returns once a slow sync has been observed. */
    void begin(ServerProcess process) {
        try {
            Files.createFile(triggerFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ScrapedMetrics before = ScrapedMetrics.await(process);
        Await.pollSlowly(process.name() + " reports slow syncs", () -> ScrapedMetrics.of(process)
                .meanSince(before, SYNCS)
                .filter(seconds -> seconds > LONG_SYNC_SECONDS));
    }

    void end() {
        Servers.delete(triggerFile);
    }
}
