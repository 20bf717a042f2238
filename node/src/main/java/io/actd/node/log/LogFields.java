package io.actd.node.log;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Strings;
import com.google.common.collect.Streams;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.protocol.GoDuration;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps the values of log fields to JSON (spec OP-85). */
final class LogFields {
    private static final ObjectMapper JSON = new ObjectMapper();

    private LogFields() {}

    static String of(@Nullable Object value) {
        return UncheckedIo.get(() -> JSON.writeValueAsString(plain(value)));
    }

    /** Converts a value to the types of JSON, so that Jackson inspects no other class. */
    private static @Nullable Object plain(@Nullable Object value) {
        return switch (value) {
            case null -> null;
            case Number number when Double.isFinite(number.doubleValue()) -> number;
            case Boolean bool -> bool;
            case Duration duration -> GoDuration.format(duration);
            case InetSocketAddress address -> NetUtil.toSocketAddressString(address);
            case Throwable failure
            when Strings.isNullOrEmpty(failure.getMessage()) ->
                failure.getClass().getName();
            case Throwable failure -> failure.getMessage();
            case Object[] array -> plain(Arrays.asList(array));
            case Iterable<?> list
            when !(value instanceof Path) ->
                Streams.stream(list).map(LogFields::plain).toList();
            case Map<?, ?> map -> {
                var object = new LinkedHashMap<String, @Nullable Object>();
                map.forEach((key, field) -> object.put(String.valueOf(key), plain(field)));
                yield object;
            }
            default -> value.toString();
        };
    }
}
