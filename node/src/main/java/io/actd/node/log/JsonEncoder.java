package io.actd.node.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;

/** Writes one JSON object per line, starting with level, ts, caller and msg (spec OP-83). */
final class JsonEncoder extends EncoderBase<ILoggingEvent> {
    private static final byte[] NONE = new byte[0];
    private final ZoneId zone = ZoneId.systemDefault();

    @Override
    public byte[] headerBytes() {
        return NONE;
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        var line = new LinkedHashMap<String, @Nullable Object>();
        line.put("level", LogLevels.name(event));
        line.put("ts", LogLine.time(event.getInstant(), zone));
        var logger = LogLine.logger(event);
        if (logger != null) line.put("logger", logger);
        line.put("caller", LogLine.caller(event.getLoggerName()));
        line.put("msg", event.getFormattedMessage());
        LogLine.fields(event, line::putIfAbsent);
        return (LogFields.of(line) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] footerBytes() {
        return NONE;
    }
}
