package io.actd.node.log;

import ch.qos.logback.classic.Level;
import io.actd.extensions.api.ConfigException;
import io.actd.node.flag.FlagValues;
import io.actd.persistence.environment.RotatingFile.Rotation;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The settings of the log.
 *
 * @param level threshold, an etcd level name
 * @param format of each line
 * @param outputs {@code default}, {@code stderr}, {@code stdout}, {@code systemd/journal} or file paths
 * @param rotation set only with exactly one file output
 */
public record LogSettings(String level, Format format, List<String> outputs, Optional<Rotation> rotation) {
    /** etcd's two formats, and a summary for a person. */
    public enum Format {
        JSON,
        /** The same fields, separated by tabs. */
        CONSOLE,
        /** See {@link TerminalLayout}. */
        TERMINAL
    }

    static final String JOURNAL = "systemd/journal";

    private static final List<String> STREAMS = List.of("default", "stderr", "stdout", JOURNAL);

    private static final List<String> FLAGS =
            List.of("logger", "log-level", "log-outputs", "log-format", "enable-log-rotation");

    /** Used until the flags have been parsed. */
    public static final LogSettings DEFAULT =
            new LogSettings("info", Format.JSON, List.of("default"), Optional.empty());

    /** Replaces {@link #DEFAULT} if stderr is a terminal and the user has not configured the log. */
    public static final LogSettings TERMINAL =
            new LogSettings("info", Format.TERMINAL, List.of("default"), Optional.empty());

    /** Returns whether any flag of the log is set, given a test for a flag's name. */
    public static boolean isConfigured(Predicate<String> isSet) {
        return FLAGS.stream().anyMatch(isSet);
    }

    /** Returns whether a line of this level is written to stderr. A fatal line counts as an error. */
    boolean reachesStandardError(Level level) {
        return (outputs.contains("default") || outputs.contains("stderr") || outputs.contains(JOURNAL))
                && !outputs.contains("/dev/null")
                && level.isGreaterOrEqual(LogLevels.threshold(this.level));
    }

    /**
     * Reads the logging flags.
     *
     * @throws ConfigException with the messages of V13, V18 and V22
     */
    public static LogSettings from(FlagValues settings) throws ConfigException {
        var logger = settings.text("logger");
        if (logger.equals("capnslog")) throw new ConfigException("--logger=capnslog is removed in v3.5");
        if (!logger.equals("zap")) throw new ConfigException("unknown logger option \"" + logger + "\"");
        var outputs = settings.list("log-outputs");
        if (outputs.isEmpty()) outputs = List.of("default");
        if (outputs.size() > 1 && outputs.contains("default")) {
            throw new ConfigException("multi logoutput for \"default\" is not supported yet");
        }
        var format = settings.optional("log-format").orElse("json");
        if (!format.equals("json") && !format.equals("console")) {
            throw new ConfigException("unknown log format: " + format + ", supported values json, console");
        }
        return new LogSettings(
                settings.optional("log-level").orElse(DEFAULT.level),
                format.equals("console") ? Format.CONSOLE : Format.JSON,
                outputs,
                rotation(settings, outputs));
    }

    private static Optional<Rotation> rotation(FlagValues settings, List<String> outputs) throws ConfigException {
        if (!settings.bool("enable-log-rotation")) return Optional.empty();
        if (outputs.stream().filter(output -> !STREAMS.contains(output)).count() != 1) {
            throw new ConfigException(
                    "--log-outputs requires a single file path when --log-rotate-config-json is defined");
        }
        try {
            return Optional.of(Rotation.parse(settings.text("log-rotation-config-json")));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }
}
