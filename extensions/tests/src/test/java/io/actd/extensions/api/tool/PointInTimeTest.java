package io.actd.extensions.api.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;

class PointInTimeTest {
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-12-20T12:00:00+01:00");

    private static void assertTime(String expected, String text) {
        assertEquals(new PointInTime.Time(Instant.parse(expected)), PointInTime.parse("--at", text, NOW));
    }

    @Test
    void revisionsAndTimes_areParsed() {
        assertEquals(new PointInTime.Revision(1042), PointInTime.parse("--at", "1042", NOW));
        assertTime("2026-12-20T09:42:00Z", "10:42");
        assertTime("2026-12-20T08:42:30Z", "9:42:30");
        assertTime("2026-12-19T22:42:00Z", "23:42"); // means yesterday, because it is later than now
        assertTime("2026-12-19T09:42:00Z", "2026-12-19T10:42");
        assertTime("2026-12-19T09:42:07Z", "2026-12-19 10:42:07");
        assertTime("2026-12-19T10:42:00Z", "2026-12-19T10:42Z");
        assertTime("2026-12-19T08:42:00Z", "2026-12-19T10:42+02:00");
    }

    @Test
    void durationWithAUnit_meansThatLongAgo() {
        assertTime("2026-12-20T10:55:00Z", "5m");
        assertTime("2026-12-20T10:59:30Z", "30s");
        assertTime("2026-12-20T09:30:00Z", "1h30m");
        assertTime("2026-12-20T09:30:00Z", "1.5h");
        assertTime("2026-12-18T11:00:00Z", "2d");
        assertTime("2026-12-18T23:00:00Z", "1d12h");
        assertEquals(new PointInTime.Revision(0), PointInTime.parse("--at", "0", NOW));
    }

    @Test
    void malformedText_isRejected() {
        for (var text : new String[] {
            "",
            "soon",
            "25:00",
            "2026-13-01T10:42",
            "99999999999999999999",
            "-5",
            "-5m",
            "1d-5m",
            "1d5",
            "1h2d",
            "m",
            "9999999h",
            "99999999999d"
        }) {
            assertEquals(
                    128,
                    assertThrows(CommandException.class, () -> PointInTime.parse("--at", text, NOW))
                            .exitCode(),
                    text);
        }
    }
}
