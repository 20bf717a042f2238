package io.actd.node.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.StringJoiner;

/** Tab-separated time, level, logger, caller, message, then the fields as one JSON object (spec OP-84). */
final class ConsoleEncoder extends EncoderBase<ILoggingEvent> {
    private static final byte[] NONE = new byte[0];
    private final ZoneId zone = ZoneId.systemDefault();

    @Override
    public byte[] headerBytes() {
        return NONE;
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        var out = new StringBuilder(256);
        out.append(LogLine.time(event.getInstant(), zone)).append('\t').append(LogLevels.name(event));
        var logger = LogLine.logger(event);
        if (logger != null) out.append('\t').append(logger);
        out.append('\t').append(LogLine.caller(event.getLoggerName()));
        out.append('\t').append(event.getFormattedMessage());
        var fields = new StringJoiner(", ", "\t{", "}").setEmptyValue("");
        LogLine.fields(event, (key, value) -> fields.add(LogFields.of(key) + ": " + LogFields.of(value)));
        out.append(fields);
        return out.append('\n').toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] footerBytes() {
        return NONE;
    }
}
