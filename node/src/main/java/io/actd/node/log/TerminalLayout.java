package io.actd.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.LayoutBase;
import io.actd.protocol.ServerVersion;
import java.nio.file.Path;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Formats the log for a person at a terminal. It shows warnings and errors. Of the other events, it shows only those that
 * say where the member serves, or what it is waiting for.
 */
final class TerminalLayout extends LayoutBase<ILoggingEvent> {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss").withZone(ZoneId.systemDefault());
    /** Keys and names come from clients, and must not be able to control the terminal. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\\t]]");

    @Override
    public String doLayout(ILoggingEvent event) {
        // It would greet everybody who runs actd without flags.
        if (String.valueOf(event.getMessage()).startsWith("the member has the default name")) return "";
        var fields = new LinkedHashMap<String, @Nullable Object>();
        LogLayout.fields(event, fields::putIfAbsent);
        var stackTrace = fields.remove("stacktrace");
        var line = event.getLevel().isGreaterOrEqual(Level.WARN) ? line(event, fields) : info(event, fields);
        if (line.isEmpty()) return "";
        var text = new StringBuilder(printable(line));
        if (stackTrace != null) stackTrace.toString().lines().forEach(frame -> text.append(printable(frame)));
        return text.toString();
    }

    private static String printable(String line) {
        return CONTROL.matcher(line).replaceAll(" ") + "\n";
    }

    /** Returns the short text for an event of level info; empty if the event is not shown. */
    private static String info(ILoggingEvent event, Map<String, @Nullable Object> fields) {
        return switch (String.valueOf(event.getMessage())) {
            case "Running: " ->
                "actd " + ServerVersion.ACTD + " is starting. For the full log, add --log-format=console.";
            case "starting an etcd server" ->
                "  Data directory  "
                        + Path.of(String.valueOf(fields.get("data-dir")))
                                .toAbsolutePath()
                                .normalize();
            case "ready to serve client requests" -> "The member is ready to serve client requests.";
            case "serving client traffic securely",
                    "serving client traffic insecurely; this is strongly discouraged!" ->
                "  Client URL      " + event.getArgumentArray()[0];
            case "serving the web console" -> "  Console         " + fields.get("url");
            case "received signal; shutting down" -> "The member is shutting down.";
            case "managed membership changed" -> line(event, fields);
            default -> LogLevels.hasMarker(event, LogLevels.PROGRESS) ? line(event, fields) : "";
        };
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
