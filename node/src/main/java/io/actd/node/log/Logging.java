package io.actd.node.log;

import static java.util.logging.Level.FINE;
import static java.util.logging.Level.WARNING;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import io.actd.persistence.environment.RotatingFile;
import io.actd.persistence.environment.UncheckedIo;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.logging.LogRecord;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;
import org.slf4j.event.KeyValuePair;

/** Configures logback programmatically for the standalone server. No XML is read, and no {@link LogOutput} blocks. */
public final class Logging {
    private static final LogOutput STDERR = standard("stderr", FileDescriptor.err);
    private static final LogOutput STDOUT = standard("stdout", FileDescriptor.out);

    private static volatile LogSettings current = LogSettings.DEFAULT;
    private static volatile List<LogOutput> files = List.of();

    private Logging() {}

    /**
     * Makes {@code System.out} and {@code System.err} non-blocking too, because libraries and the handler of uncaught
     * exceptions print to them, and lets {@code System.exit} call {@link #close}.
     */
    public static void redirectStandardStreams() {
        System.setOut(new PrintStream(keptOpen(STDOUT), false, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(keptOpen(STDERR), false, StandardCharsets.UTF_8));
        Runtime.getRuntime().addShutdownHook(new Thread(Logging::close, "actd-log-close"));
    }

    /** Waits until the queued lines are written, for at most a second for each output. */
    public static void flush() {
        outputs().forEach(LogOutput::awaitWritten);
    }

    /**
     * Writes the last lines before the process exits, waiting for at most two seconds for each output. Later lines are
     * dropped.
     */
    public static void close() {
        outputs().forEach(LogOutput::close);
    }

    private static Stream<LogOutput> outputs() {
        return Stream.concat(Stream.of(STDERR, STDOUT), files.stream());
    }

    /**
     * Installs settings that write to stderr; call it before anything is logged. {@link #configure} later applies the
     * flags.
     */
    public static void initialize(LogSettings settings) {
        UncheckedIo.run("cannot open standard error", () -> configure(settings));
    }

    /**
     * Replaces the current configuration.
     *
     * @throws IOException if an output cannot be opened; the configuration is then unchanged
     */
    public static void configure(LogSettings settings) throws IOException {
        var context = (LoggerContext) LoggerFactory.getILoggerFactory();
        var streams = new LinkedHashMap<String, OutputStream>();
        if (!settings.outputs().contains("/dev/null")) {
            for (var output : settings.outputs()) streams.put(output, open(output, settings));
        }
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        files = streams.values().stream()
                .filter(LogOutput.class::isInstance)
                .map(LogOutput.class::cast)
                .toList();
        root.setLevel(LogLevels.threshold(settings.level()));
        bridgeJdkLogging();
        boolean debug = root.getLevel() == Level.DEBUG;
        // Pekko's lines matter only when something is wrong. At INFO, Netty logs each frame that a client sends on a
        // reset stream.
        limit(context, "io.netty", Level.WARN);
        limit(context, "org.apache.pekko", debug ? Level.INFO : Level.WARN);
        // This logger reports streams that fail because a peer or client disconnected. The stream's owner logs that
        // where it matters.
        limit(context, "org.apache.pekko.stream.Materializer", Level.ERROR);
        // It warns every two seconds while a node cannot join. ReachabilityMonitor logs the changes.
        limit(context, "org.apache.pekko.cluster", debug ? Level.INFO : Level.ERROR);
        streams.forEach((output, stream) -> root.addAppender(appender(context, output, stream, settings)));
        current = settings;
    }

    /** Prints why the process exits to stderr, unless it has already been logged there at level {@code logged}. */
    public static void printExitReason(PrintStream err, org.slf4j.event.Level logged, String reason) {
        if (!current.reachesStandardError(Level.convertAnSLF4JLevel(logged))) err.println("actd: " + reason);
    }

    /** Makes a library log only from this level on, and never more than {@code --log-level} allows. */
    private static void limit(LoggerContext context, String library, Level lowest) {
        var threshold = context.getLogger(Logger.ROOT_LOGGER_NAME).getLevel();
        context.getLogger(library).setLevel(lowest.isGreaterOrEqual(threshold) ? lowest : threshold);
    }

    /**
     * Passes the lines of {@code java.util.logging}, which gRPC, Protobuf and OpenTelemetry use, to SLF4J. A library's
     * failure, such as an unreachable trace collector, does not stop the member, so it is at most a warning.
     */
    private static void bridgeJdkLogging() {
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        java.util.logging.Logger.getLogger("").addHandler(new SLF4JBridgeHandler() {
            @Override
            public void publish(LogRecord line) {
                line.setLevel(line.getLevel().intValue() >= WARNING.intValue() ? WARNING : FINE);
                super.publish(line);
            }
        });
    }

    private static OutputStreamAppender<ILoggingEvent> appender(
            LoggerContext context, String output, OutputStream stream, LogSettings settings) {
        var encoder = new LayoutWrappingEncoder<ILoggingEvent>();
        encoder.setLayout(layout(settings, output));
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

    private static Layout<ILoggingEvent> layout(LogSettings settings, String output) {
        return switch (settings.format()) {
            case JSON -> new LogLayout(false, output);
            case CONSOLE -> new LogLayout(true, output);
            case TERMINAL -> new TerminalLayout();
        };
    }

    private static OutputStream open(String output, LogSettings settings) throws IOException {
        return switch (output) {
            case "default", "stderr", LogSettings.JOURNAL -> keptOpen(STDERR);
            case "stdout" -> keptOpen(STDOUT);
            default -> {
                var rotation = settings.rotation();
                var file = LogOutput.start(
                        () -> rotation.isPresent()
                                ? new RotatingFile(Path.of(output), rotation.get())
                                : new FileOutputStream(output, true),
                        lines -> notice(output, lines));
                file.checkOpen();
                yield file;
            }
        };
    }

    private static LogOutput standard(String name, FileDescriptor descriptor) {
        return LogOutput.start(() -> keptOpen(new FileOutputStream(descriptor)), lines -> notice(name, lines));
    }

    /** Formats the warning about dropped lines, which is written at any log level. */
    private static String notice(String output, long lines) {
        var event = new LoggingEvent();
        event.setLoggerName(Logging.class.getName());
        event.setLevel(Level.WARN);
        event.setInstant(Instant.now());
        event.setMessage("dropped log lines; the output was blocked or too slow");
        event.addKeyValuePair(new KeyValuePair("lines", lines));
        boolean journal = output.equals("stderr") && current.outputs().contains(LogSettings.JOURNAL);
        return layout(current, journal ? LogSettings.JOURNAL : output).doLayout(event);
    }

    /**
     * Wraps a stream so that closing it has no effect. The standard streams outlive their appenders, and the JVM itself
     * writes to them.
     */
    private static OutputStream keptOpen(OutputStream stream) {
        return new FilterOutputStream(stream) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
            }

            @Override
            public void close() {}
        };
    }
}
