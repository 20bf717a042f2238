package io.actd.node.log;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagValues;
import java.util.List;
import java.util.Optional;

/**
 * The settings of the log.
 *
 * @param level threshold, an etcd level name
 * @param console tab-separated lines instead of JSON
 * @param outputs {@code default}, {@code stderr}, {@code stdout}, {@code systemd/journal} or file paths
 * @param rotation set only with exactly one file output
 */
public record LogSettings(String level, boolean console, List<String> outputs, Optional<Rotation> rotation) {
    static final String JOURNAL = "systemd/journal";

    private static final List<String> STREAMS = List.of("default", "stderr", "stdout", JOURNAL);
    private static final long DEFAULT_MEGABYTES = 100;

    /** Used until the flags have been parsed. */
    public static final LogSettings DEFAULT = new LogSettings("info", false, List.of("default"), Optional.empty());

    /**
     * Log rotation settings (spec OP-87).
     *
     * @param maxMegabytes the size at which the file is rotated
     * @param maxAgeDays older backups are deleted; 0 for no limit
     * @param maxBackups the number of backups to keep; 0 for all
     * @param localTime whether backup names use local time instead of UTC
     * @param compress whether to gzip backups
     */
    public record Rotation(long maxMegabytes, long maxAgeDays, int maxBackups, boolean localTime, boolean compress) {}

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
                format.equals("console"),
                outputs,
                rotation(settings, outputs));
    }

    private static Optional<Rotation> rotation(FlagValues settings, List<String> outputs) throws ConfigException {
        if (!settings.bool("enable-log-rotation")) return Optional.empty();
        if (outputs.stream().filter(output -> !STREAMS.contains(output)).count() != 1) {
            throw new ConfigException(
                    "--log-outputs requires a single file path when --log-rotate-config-json is defined");
        }
        return Optional.of(rotation(settings.text("log-rotation-config-json")));
    }

    /** {@code maxsize} is in MB, {@code maxage} in days. */
    private record RotationJson(long maxsize, long maxage, int maxbackups, boolean localtime, boolean compress) {}

    /** Reads a JSON object with the fields of {@link RotationJson}, and ignores others. */
    static Rotation rotation(String text) throws ConfigException {
        var mapper = new ObjectMapper()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        try {
            var json = mapper.readValue(text, RotationJson.class);
            if (json == null) throw new ConfigException("log rotation config json: not an object");
            return new Rotation(
                    json.maxsize == 0 ? DEFAULT_MEGABYTES : json.maxsize,
                    json.maxage,
                    json.maxbackups,
                    json.localtime,
                    json.compress);
        } catch (JsonProcessingException e) {
            throw new ConfigException("log rotation config json: " + e.getOriginalMessage());
        }
    }
}
