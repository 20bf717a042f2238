package io.actd.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The parts of a log line that both formats share: timestamp, caller and fields. */
final class LogLine {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSXX");
    /** The maximum number of stack frames searched for the caller. */
    private static final int MAX_FRAMES = 40;

    private static final StackWalker WALKER = StackWalker.getInstance();

    private LogLine() {}

    /** Microseconds, zone {@code Z} or {@code +0200} (spec OP-83). */
    static String time(Instant instant, ZoneId zone) {
        return TIME.format(instant.atZone(zone.equals(ZoneId.of("UTC")) ? ZoneOffset.UTC : zone));
    }

    /**
     * Returns {@code package/File.java:line} if the logging class is among the nearest frames. Otherwise returns
     * {@code package/Class}, as for lines that Pekko logs on another thread. Sampling bounds the cost of the stack
     * walk.
     */
    static String caller(String loggerName) {
        var dot = loggerName.lastIndexOf('.');
        var packageName = loggerName.substring(loggerName.lastIndexOf('.', Math.max(0, dot - 1)) + 1, Math.max(0, dot));
        var prefix = packageName.isEmpty() ? "" : packageName + "/";
        if (loggerName.startsWith("io.actd.")) {
            var frame = WALKER.walk(frames -> frames.limit(MAX_FRAMES)
                    .filter(f -> f.getClassName().startsWith(loggerName))
                    .findFirst());
            if (frame.isPresent())
                return prefix + frame.get().getFileName() + ":" + frame.get().getLineNumber();
        }
        return prefix + loggerName.substring(dot + 1);
    }

    /** As in etcd, only Raft's lines have a logger name. */
    static @Nullable String logger(ILoggingEvent event) {
        return event.getLoggerName().startsWith("io.actd.actors.role.") ? "raft" : null;
    }

    /** Emits the key-values in order, then the exception's message and, at error level, its stack trace. */
    static void fields(ILoggingEvent event, BiConsumer<String, @Nullable Object> field) {
        var keyValues = event.getKeyValuePairs();
        var hasError = false;
        if (keyValues != null) {
            for (var keyValue : keyValues) {
                hasError |= keyValue.key.equals("error");
                field.accept(keyValue.key, keyValue.value);
            }
        }
        var failure = event.getThrowableProxy();
        if (failure == null) return;
        if (!hasError) {
            var message = failure.getMessage();
            field.accept("error", message == null || message.isEmpty() ? failure.getClassName() : message);
        }
        if (event.getLevel().isGreaterOrEqual(Level.ERROR)) {
            field.accept("stacktrace", ThrowableProxyUtil.asString(failure).strip());
        }
    }
}
