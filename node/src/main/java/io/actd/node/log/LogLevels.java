package io.actd.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.Locale;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/** Maps between etcd's log levels (spec OP-83) and logback's. */
public final class LogLevels {
    /** Marks an error as {@code fatal}: the process exits right after logging it. */
    public static final Marker FATAL = MarkerFactory.getMarker("FATAL");

    private LogLevels() {}

    /**
     * Returns the logback threshold for an etcd level name.
     *
     * @throws IllegalArgumentException if etcd has no such level (spec V17)
     */
    public static Level threshold(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "debug" -> Level.DEBUG;
            case "info", "" -> Level.INFO;
            case "warn", "warning" -> Level.WARN;
            case "error", "dpanic", "panic", "fatal" -> Level.ERROR;
            default -> throw new IllegalArgumentException("unrecognized level: \"" + name + "\"");
        };
    }

    /** Returns whether the level admits only fatal lines; actd never logs at dpanic or panic. */
    static boolean isFatalOnly(String name) {
        return name.matches("(?i)dpanic|panic|fatal");
    }

    static boolean isFatal(ILoggingEvent event) {
        var markers = event.getMarkerList();
        return markers != null && markers.contains(FATAL);
    }

    static String name(ILoggingEvent event) {
        return isFatal(event) ? "fatal" : event.getLevel().toString().toLowerCase(Locale.ROOT);
    }
}
