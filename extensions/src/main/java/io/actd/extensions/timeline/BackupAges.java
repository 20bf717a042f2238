package io.actd.extensions.timeline;

import io.actd.persistence.environment.Clock;
import io.actd.protocol.extension.MetricSample;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What one member knows about the age of the backups. The download of a snapshot does not count as a saved backup,
 * because the client may fail to store it. Thread-safe.
 */
final class BackupAges {
    private static final long MAX_AGE_MILLIS = Duration.ofDays(3650).toMillis();

    private final Clock clock;
    private @Nullable Long firstReportNanos;
    private @Nullable Long savedNanos;
    private @Nullable Long downloadNanos;

    BackupAges(Clock clock) {
        this.clock = clock;
    }

    /** Records the age of what a continuous backup has saved; negative if it has saved nothing. */
    synchronized void onReport(long ageMillis) {
        long now = clock.nanoTime();
        if (firstReportNanos == null) firstReportNanos = now;
        if (ageMillis < 0) return;
        long saved = now - Math.min(ageMillis, MAX_AGE_MILLIS) * 1_000_000;
        if (savedNanos == null || saved - savedNanos > 0) savedNanos = saved;
    }

    synchronized void onDownload() {
        downloadNanos = clock.nanoTime();
    }

    synchronized void addTo(MetricSample.Builder sample) {
        if (savedNanos != null) sample.setBackupAgeSeconds(secondsSince(savedNanos));
        if (downloadNanos != null) sample.setDownloadAgeSeconds(secondsSince(downloadNanos));
    }

    synchronized long knownSeconds() {
        return firstReportNanos == null ? 0 : secondsSince(firstReportNanos);
    }

    private long secondsSince(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(clock.nanoTime() - nanos);
    }
}
