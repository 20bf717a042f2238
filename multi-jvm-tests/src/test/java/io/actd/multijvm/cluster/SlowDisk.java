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
 * @param triggerFile the trigger file
 */
record SlowDisk(Path triggerFile) {
    private static final double LONG_SYNC_SECONDS = 0.5;
    private static final String SYNCS = "etcd_disk_wal_fsync_duration_seconds";

    /** The environment variables with which the process can have syncs of this length. */
    Map<String, String> environment(Duration sync) {
        return FailpointSchedule.environment("wal-in-sync=sleep(" + sync.toMillis() + ")@" + triggerFile);
    }

    /** Makes syncs slow, and returns once a slow sync has been observed. */
    void begin(ServerProcess process) {
        ScrapedMetrics before = ScrapedMetrics.await(process);
        try {
            Files.createFile(triggerFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Await.pollSlowly(process.name() + " reports slow syncs", () -> ScrapedMetrics.of(process)
                .meanSince(before, SYNCS)
                .filter(seconds -> seconds > LONG_SYNC_SECONDS));
    }

    void end() {
        Servers.delete(triggerFile);
    }
}
