package io.actd.node.log;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.actd.protocol.GoDuration;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps the values of log fields to JSON (spec OP-85). */
final class LogFields {
    private static final JsonFactory FACTORY = new JsonFactory();

    private LogFields() {}

    static String of(@Nullable Object value) {
        var text = new StringWriter();
        try (var json = FACTORY.createGenerator(text)) {
            write(json, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    private static void write(JsonGenerator json, @Nullable Object value) throws IOException {
        switch (value) {
            case null -> json.writeNull();
            case Number number when Double.isFinite(number.doubleValue()) -> json.writeNumber(number.toString());
            case Boolean bool -> json.writeBoolean(bool);
            case Duration duration -> json.writeString(GoDuration.format(duration));
            case InetSocketAddress address -> json.writeString(NetUtil.toSocketAddressString(address));
            case Throwable failure -> {
                var message = failure.getMessage();
                json.writeString(
                        message == null || message.isEmpty()
                                ? failure.getClass().getName()
                                : message);
            }
            case Object[] array -> write(json, Arrays.asList(array));
            case Iterable<?> list
            when !(value instanceof Path) -> {
                json.writeStartArray();
                for (var element : list) write(json, element);
                json.writeEndArray();
            }
            case Map<?, ?> map -> {
                json.writeStartObject();
                for (var entry : map.entrySet()) {
                    json.writeFieldName(String.valueOf(entry.getKey()));
                    write(json, entry.getValue());
                }
                json.writeEndObject();
            }
            default -> json.writeString(value.toString());
        }
    }
}
