package io.actd.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.classic.util.LevelToSyslogSeverity;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.net.SyslogConstants;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Formats a log event as one line in one of etcd's formats. */
final class LogLayout extends LayoutBase<ILoggingEvent> {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSXX");
    /** The maximum number of stack frames searched for the caller. */
    private static final int MAX_FRAMES = 40;

    private static final StackWalker WALKER = StackWalker.getInstance();

    private final ZoneId zone = ZoneId.systemDefault();
    private final boolean console;
    private final boolean journal;

    LogLayout(boolean console, String output) {
        this.console = console;
        this.journal = output.equals(LogSettings.JOURNAL) && isStandardErrorTheJournal();
    }

    @Override
    public String doLayout(ILoggingEvent event) {
        return (journal ? priority(event) : "") + (console ? console(event) : json(event)) + "\n";
    }

    /** Returns one JSON object, starting with level, ts, caller and msg (spec OP-83). */
    private String json(ILoggingEvent event) {
        var line = new LinkedHashMap<String, @Nullable Object>();
        line.put("level", LogLevels.name(event));
        line.put("ts", time(event));
        if (isRaft(event)) line.put("logger", "raft");
        line.put("caller", caller(event.getLoggerName()));
        line.put("msg", event.getFormattedMessage());
        fields(event, line::putIfAbsent);
        return LogFields.of(line);
    }

    /**
     * Formats the time, level, logger, caller and message, and then the fields as one JSON object, with tabs between
     * them (spec OP-84).
     */
    private String console(ILoggingEvent event) {
        var line = new StringJoiner("\t").add(time(event)).add(LogLevels.name(event));
        if (isRaft(event)) line.add("raft");
        var fields = new StringJoiner(", ", "\t{", "}").setEmptyValue("");
        fields(event, (key, value) -> fields.add(LogFields.of(key) + ": " + LogFields.of(value)));
        return line.add(caller(event.getLoggerName())) + "\t" + event.getFormattedMessage() + fields;
    }

    /**
     * Returns the syslog priority, which journald strips and records (sd-daemon(3)). The lines reach the journal
     * through stderr, because its native protocol needs Unix datagram sockets, which Java does not have.
     */
    private static String priority(ILoggingEvent event) {
        return "<"
                + (LogLevels.isFatal(event) ? SyslogConstants.CRITICAL_SEVERITY : LevelToSyslogSeverity.convert(event))
                + ">";
    }

    /**
     * Returns whether journald reads stderr. systemd sets {@code JOURNAL_STREAM} to the device and inode of the stream
     * that it reads (systemd.exec(5)).
     */
    private static boolean isStandardErrorTheJournal() {
        var journal = System.getenv("JOURNAL_STREAM");
        if (journal == null) return false;
        try {
            var stderr = Files.readAttributes(Path.of("/proc/self/fd/2"), "unix:dev,ino");
            return journal.equals(stderr.get("dev") + ":" + stderr.get("ino"));
        } catch (IOException e) {
            return false;
        }
    }

    /** Formats the time with microseconds, and a zone such as {@code Z} or {@code +0200} (spec OP-83). */
    private String time(ILoggingEvent event) {
        return TIME.format(event.getInstant().atZone(zone));
    }

    /**
     * Returns {@code package/File.java:line} if the logging class is among the nearest frames. Otherwise returns
     * {@code package/Class}, as for lines that Pekko logs on another thread. Sampling bounds the cost of the stack
     * walk.
     */
    private static String caller(String loggerName) {
        var dot = loggerName.lastIndexOf('.');
        var packageName = loggerName.substring(loggerName.lastIndexOf('.', Math.max(0, dot - 1)) + 1, Math.max(0, dot));
        var prefix = packageName.isEmpty() ? "" : packageName + "/";
        if (loggerName.startsWith("io.actd.")) {
            var frame = WALKER.walk(frames -> frames.limit(MAX_FRAMES)
                    .filter(f -> f.getClassName().startsWith(loggerName))
                    .findFirst());
            if (frame.isPresent()) {
                return prefix + frame.get().getFileName() + ":" + frame.get().getLineNumber();
            }
        }
        return prefix + loggerName.substring(dot + 1);
    }

    /** Returns whether the line comes from the Raft node. As in etcd, only Raft's lines have a logger name. */
    private static boolean isRaft(ILoggingEvent event) {
        return event.getLoggerName().startsWith("io.actd.actors.raft.");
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
