package io.actd.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Captures what members log on the current thread: all messages for the trace, and errors to explain why a member
 * exited.
 */
final class LogCapture extends AppenderBase<ILoggingEvent> {
    private static final ThreadLocal<@Nullable BiConsumer<Level, String>> SINK = new ThreadLocal<>();
    private static final LoggerContext CONTEXT = install();

    private LogCapture() {}

    private static LoggerContext install() {
        var context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        var appender = new LogCapture();
        appender.setContext(context);
        appender.start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
        return context;
    }

    /** Sends this thread's messages of at least {@code minLevel} to {@code sink} until {@link #stopCapturing}. */
    static void start(Level minLevel, BiConsumer<Level, String> sink) {
        CONTEXT.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(minLevel);
        SINK.set(sink);
    }

    static void stopCapturing() {
        SINK.remove();
    }

    @Override
    protected void append(ILoggingEvent event) {
        var sink = SINK.get();
        if (sink == null) return;
        var text = event.getFormattedMessage();
        var throwable = event.getThrowableProxy();
        sink.accept(event.getLevel(), throwable == null ? text : text + causes(throwable));
    }

    private static String causes(IThrowableProxy throwable) {
        var text = new StringBuilder();
        for (var t = throwable; t != null; t = t.getCause()) {
            text.append("; ").append(t.getClassName()).append(": ").append(t.getMessage());
            var frames = t.getStackTraceElementProxyArray();
            for (int i = 0; i < Math.min(4, frames.length); i++) {
                text.append(' ').append(frames[i].getSTEAsString());
            }
        }
        return text.length() > 4000 ? ThrowableProxyUtil.asString(throwable).substring(0, 4000) : text.toString();
    }
}
