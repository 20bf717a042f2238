package io.actd.cli.common;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;

/** The moment given with {@code --at}: a revision or a time. */
public sealed interface PointInTime {
    /** The accepted forms, for the help of {@code --at}. */
    String FORMS = "a revision, or a time: 10:42, 2026-12-19T10:42:30, 2026-12-19T10:42Z";

    record Revision(long revision) implements PointInTime {}

    record Time(Instant time) implements PointInTime {}

    /** Reads a revision or a time. A time of day means the last such time; a time without a zone is in this machine's zone. */
    static PointInTime parse(String text, ZonedDateTime now) {
        try {
            if (text.matches("[0-9]+")) return new Revision(Long.parseLong(text));
            if (text.matches("[0-9]{1,2}:.*")) {
                var today = now.with(LocalTime.parse(text.indexOf(':') == 1 ? "0" + text : text));
                return new Time((today.isAfter(now) ? today.minusDays(1) : today).toInstant());
            }
            var time = text.replace(' ', 'T');
            return new Time(
                    time.matches(".*T.*(Z|[+-].*)")
                            ? OffsetDateTime.parse(time).toInstant()
                            : LocalDateTime.parse(time).atZone(now.getZone()).toInstant());
        } catch (DateTimeException | NumberFormatException e) {
            throw CommandException.badArguments("--at " + text + ": use " + FORMS);
        }
    }

    static PointInTime parse(String text) {
        return parse(text, ZonedDateTime.now(ZoneId.systemDefault()));
    }

    /** Writes a time in a form that {@link #parse} can read. */
    static String text(Instant time) {
        return DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss")
                .withZone(ZoneId.systemDefault())
                .format(time);
    }
}
