package io.actd.simulation.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.simulation.Report;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RunSummaryTest {
    private static Report report(long convergenceSeconds, long majoritySeconds, String... violations) {
        return new Report(
                0,
                0,
                convergenceSeconds * 1_000_000_000L,
                majoritySeconds * 1_000_000_000L,
                0,
                0,
                0,
                0,
                0,
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                List.of(violations));
    }

    @Test
    void recoveryTimes_reportMedianPercentileAndMaximum() {
        var summary = new RunSummary();
        for (int seconds = 1; seconds <= 200; seconds++) summary.add(report(seconds, 0));
        summary.add(report(0, 7));
        summary.add(report(1000, 0, "LIVENESS not at all"));
        var text = summary.recoveryTimes();
        assertTrue(text.contains("converged after 100.0 s (median), 198.0 s (p99), 200.0 s (max)"), text);
        assertTrue(text.contains("; 1 majorities"), text);
        assertTrue(text.endsWith("7.0 s (max)"), text);
    }

    @Test
    void recoveryTimesWithoutRuns_printDash() {
        assertEquals(
                "-",
                new RunSummary()
                        .recoveryTimes()
                        .substring(new RunSummary().recoveryTimes().length() - 1));
    }
}
