package io.actd.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import org.slf4j.LoggerFactory;

/** Configures logback programmatically for the standalone server. No XML is read. */
public final class Logging {
    private static volatile LogSettings current = LogSettings.DEFAULT;

    private Logging() {}

    /** Installs the default format; call it before anything is logged. {@link #configure} later applies the flags. */
    public static void initialize() {
        try {
            configure(LogSettings.DEFAULT);
        } catch (IOException e) {
            throw new IllegalStateException("cannot open standard error", e);
        }
    }

    /**
     * Replaces the current configuration.
     *
     * @throws IOException if an output cannot be opened; the configuration is then unchanged
     */
    public static void configure(LogSettings settings) throws IOException {
        apply((LoggerContext) LoggerFactory.getILoggerFactory(), settings);
        current = settings;
    }

    /** Prints why the process exits to stderr, unless it has already been logged there at level {@code logged}. */
    public static void printExitReason(PrintStream err, org.slf4j.event.Level logged, String reason) {
        if (!current.reachesStandardError(Level.convertAnSLF4JLevel(logged))) err.println("actd: " + reason);
    }

    private static void apply(LoggerContext context, LogSettings settings) throws IOException {
        var streams = new LinkedHashMap<String, OutputStream>();
        if (!settings.outputs().contains("/dev/null")) {
            for (var output : settings.outputs()) streams.put(output, open(output, settings));
        }
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        root.setLevel(LogLevels.threshold(settings.level()));
        // Pekko's lines matter only when something is wrong. At INFO, Netty logs each frame that a client sends on a
        // reset stream.
        context.getLogger("io.netty").setLevel(Level.WARN);
        context.getLogger("org.apache.pekko").setLevel(root.getLevel() == Level.DEBUG ? Level.INFO : Level.WARN);
        // This logger reports streams that fail because a peer or client disconnected. The stream's owner logs that
        // where it matters.
        context.getLogger("org.apache.pekko.stream.Materializer").setLevel(Level.ERROR);
        streams.forEach((output, stream) -> root.addAppender(appender(context, output, stream, settings)));
    }

    private static OutputStreamAppender<ILoggingEvent> appender(
            LoggerContext context, String output, OutputStream stream, LogSettings settings) {
        var encoder = new LayoutWrappingEncoder<ILoggingEvent>();
        encoder.setLayout(new LogLayout(settings.console(), output));
        encoder.setCharset(StandardCharsets.UTF_8);
        encoder.setContext(context);
        encoder.start();
        var appender = new OutputStreamAppender<ILoggingEvent>();
        appender.setContext(context);
        appender.setEncoder(encoder);
        appender.setOutputStream(stream);
        var sampler = new LogSampler(LogLevels.isFatalOnly(settings.level()));
        sampler.start();
        appender.addFilter(sampler);
        appender.start();
        return appender;
    }

    private static OutputStream open(String output, LogSettings settings) throws IOException {
        return switch (output) {
            case "default", "stderr", LogSettings.JOURNAL -> new StandardStream(FileDescriptor.err);
            case "stdout" -> new StandardStream(FileDescriptor.out);
            default ->
                settings.rotation().isPresent()
                        ? new RotatingFile(Path.of(output), settings.rotation().get())
                        : new FileOutputStream(output, true);
        };
    }

    /** Stays open when an appender is replaced. */
    private static final class StandardStream extends FileOutputStream {
        StandardStream(FileDescriptor descriptor) {
            super(descriptor);
        }

        @Override
        public void close() {}
    }
}
