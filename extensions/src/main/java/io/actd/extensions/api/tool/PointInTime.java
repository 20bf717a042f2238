package io.actd.extensions.api.tool;

import io.actd.protocol.GoDuration;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The value of {@code --at} and similar flags: a revision or a time. */
public sealed interface PointInTime {
    /** The accepted forms, for the help of {@code --at}. */
    String FORMS = "a revision, or a time: 5m (five minutes ago), 10:42, 2026-12-19T10:42:30, 2026-12-19T10:42Z";

    /** A revision of the store. */
    record Revision(long revision) implements PointInTime {}

    /** A wall-clock time, which the cluster or a backup maps to a revision. */
    record Time(Instant time) implements PointInTime {}

    /**
     * Parses a revision or a time. A time of day means its latest occurrence up to {@code now}, whose zone is the
     * default. A duration such as {@code 5m}, {@code 1h30m} or {@code 2d} means that long before {@code now}; a day has
     * 24 hours. A number without a unit is always a revision.
     *
     * @throws CommandException if the text has none of the {@link #FORMS}
     */
    static PointInTime parse(String flag, String text, ZonedDateTime now) {
        try {
            if (text.matches("[0-9]+")) return new Revision(Long.parseLong(text));
            if (text.matches("[0-9].*[smhd]")) return new Time(now.toInstant().minus(age(text)));
            if (text.matches("[0-9]{1,2}:.*")) {
                var today = now.with(LocalTime.parse(text.indexOf(':') == 1 ? "0" + text : text));
                return new Time((today.isAfter(now) ? today.minusDays(1) : today).toInstant());
            }
            var time = text.replace(' ', 'T');
            return new Time(
                    time.matches(".*T.*(Z|[+-].*)")
                            ? OffsetDateTime.parse(time).toInstant()
                            : LocalDateTime.parse(time).atZone(now.getZone()).toInstant());
        } catch (DateTimeException | IllegalArgumentException e) {
            throw CommandException.badArguments(flag + " " + text + ": use " + FORMS);
        }
    }

    /** Parses one of Go's durations, which may be preceded by a number of days. */
    private static Duration age(String text) {
        var parts = Pattern.compile("(?:([0-9]+)d)?([0-9].*)?").matcher(text);
        if (!parts.matches()) throw new IllegalArgumentException(text);
        return Duration.ofDays(parts.group(1) == null ? 0 : Integer.parseInt(parts.group(1)))
                .plus(parts.group(2) == null ? Duration.ZERO : GoDuration.parse(parts.group(2)));
    }

    /** Parses a revision or a time, relative to the current time in the system's zone. */
    static PointInTime parse(String flag, String text) {
        return parse(flag, text, ZonedDateTime.now(ZoneId.systemDefault()));
    }

    /** Like {@link #parse(String, String)}, but returns null for a flag that is not set. */
    static @Nullable PointInTime parseIfSet(String flag, @Nullable String text) {
        return text == null ? null : parse(flag, text);
    }

    /** Like {@link #text}, with milliseconds. */
    static String exactText(long unixMillis) {
        return text(Instant.ofEpochMilli(unixMillis))
                + String.format(Locale.ROOT, ".%03d", Math.floorMod(unixMillis, 1000));
    }

    /** Writes the time of a change, or {@code EARLIEST..LATEST} if it may be up to {@code precisionMillis} earlier. */
    static String periodText(long unixMillis, long precisionMillis) {
        return (precisionMillis == 0 ? "" : exactText(unixMillis - precisionMillis) + "..") + exactText(unixMillis);
    }

    /** Writes a time in a form that {@link #parse} can read. */
    static String text(Instant time) {
        return DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss")
                .withZone(ZoneId.systemDefault())
                .format(time);
    }
}
