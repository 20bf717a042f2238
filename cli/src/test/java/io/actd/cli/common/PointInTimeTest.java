package io.actd.cli.common;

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
    void malformedText_isRejected() {
        for (var text : new String[] {"", "soon", "25:00", "2026-13-01T10:42", "99999999999999999999", "-5"}) {
            assertEquals(
                    128,
                    assertThrows(CommandException.class, () -> PointInTime.parse("--at", text, NOW))
                            .exitCode(),
                    text);
        }
    }
}
