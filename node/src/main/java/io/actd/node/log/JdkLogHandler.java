package io.actd.node.log;

import java.util.Objects;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/**
 * Passes the lines of {@code java.util.logging}, which gRPC, Protobuf and OpenTelemetry use, to SLF4J. Otherwise they would go to
 * standard error in another format, whatever the logging flags say.
 */
final class JdkLogHandler extends Handler {
    private JdkLogHandler() {
        setFormatter(new SimpleFormatter());
    }

    /** Replaces the handlers of the root logger. */
    static void install() {
        var root = Logger.getLogger("");
        for (var handler : root.getHandlers()) root.removeHandler(handler);
        root.addHandler(new JdkLogHandler());
    }

    /** A library's failure, such as an unreachable trace collector, does not stop the member, so it is at most a warning. */
    @Override
    public void publish(LogRecord line) {
        var log = LoggerFactory.getLogger(Objects.requireNonNullElse(line.getLoggerName(), "java.util.logging"));
        var event = line.getLevel().intValue() >= Level.WARNING.intValue() ? log.atWarn() : log.atDebug();
        event.setCause(line.getThrown()).log("{}", getFormatter().formatMessage(line));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
