package io.actd.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.LayoutBase;
import io.actd.extensions.api.TerminalText;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Formats the log for a person at a terminal. It shows warnings and errors. Of the other events, it shows only those
 * that say where the member serves, or what it is waiting for. They have a {@link TerminalText}.
 */
final class TerminalLayout extends LayoutBase<ILoggingEvent> {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss").withZone(ZoneId.systemDefault());
    /** Keys and names come from clients, and must not be able to control the terminal. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\\t]]");

    @Override
    public String doLayout(ILoggingEvent event) {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        LogLayout.fields(event, fields::putIfAbsent);
        var stackTrace = fields.remove("stacktrace");
        var line = Objects.requireNonNullElseGet(terminalText(event).text(), () -> line(event, fields));
        if (line.isEmpty()) return "";
        var text = new StringBuilder(printable(line));
        if (stackTrace != null) stackTrace.toString().lines().forEach(frame -> text.append(printable(frame)));
        return text.toString();
    }

    private static String printable(String line) {
        return CONTROL.matcher(line).replaceAll(" ") + "\n";
    }

    private static TerminalText terminalText(ILoggingEvent event) {
        for (var argument : Objects.requireNonNullElse(event.getArgumentArray(), new Object[0])) {
            if (argument instanceof TerminalText text) return text;
        }
        return event.getLevel().isGreaterOrEqual(Level.WARN) ? TerminalText.SHOWN : TerminalText.HIDDEN;
    }

    /** Formats a line such as {@code 09:30:00 warn: message: error (key=value, key=value)}. */
    private static String line(ILoggingEvent event, Map<String, @Nullable Object> fields) {
        var error = fields.remove("error");
        var details = new StringJoiner(", ", " (", ")").setEmptyValue("");
        fields.forEach((key, value) -> details.add(key + "=" + text(value)));
        return TIME.format(event.getInstant()) + " " + LogLevels.name(event) + ": " + event.getFormattedMessage()
                + (error == null ? "" : ": " + text(error)) + details;
    }

    private static String text(@Nullable Object value) {
        return value instanceof String text ? text : LogFields.of(value).replaceAll("^\"|\"$", "");
    }
}
