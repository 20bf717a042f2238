package io.actd.persistence.environment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.persistence.testkit.PausableClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressReporterTest {
    private static final long GB = 1_000_000_000;

    private final PausableClock clock = new PausableClock();
    private final List<String> lines = new ArrayList<>();

    private ProgressReporter start(Unit unit, long total) {
        clock.setPaused(true);
        return new ProgressReporter(clock, "loading", unit, total, lines::add);
    }

    @Test
    void longWork_isReportedOncePerIntervalWithAnEstimate() {
        var progress = start(Unit.BYTES, 20 * GB);
        for (int second = 1; second <= 14; second++) {
            clock.advance(Duration.ofSeconds(1));
            progress.add(GB / 5);
        }
        assertEquals(
                List.of(
                        "loading: 1.0 GB of 20 GB, 5 %, 200 MB/s, 1m35s left",
                        "loading: 2.0 GB of 20 GB, 10 %, 200 MB/s, 1m30s left"),
                lines);
    }

    @Test
    void stalledWorkOrAnExceededTotal_hasNoEstimate() {
        var progress = start(Unit.KEYS, 100);
        clock.advance(Duration.ofSeconds(5));
        progress.add(0);
        clock.advance(Duration.ofSeconds(5));
        progress.add(200);
        assertEquals(
                List.of("loading: 0 keys of 100 keys, 0 %, 0 keys/s", "loading: 200 keys of 100 keys, 99 %, 20 keys/s"),
                lines);
    }
}
