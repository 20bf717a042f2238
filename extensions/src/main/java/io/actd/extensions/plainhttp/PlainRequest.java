package io.actd.extensions.plainhttp;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import io.actd.grpc.call.Exchanges;
import io.actd.requests.RpcException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * The key, the query parameters and the headers of a request. All methods throw {@link RpcException} for malformed
 * input.
 */
final class PlainRequest {
    static final String PATH = "/v1/kv/";

    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

    private final HttpRequest http;
    private final ByteString key;
    private final Map<String, ByteString> parameters = new LinkedHashMap<>();

    PlainRequest(HttpRequest http) {
        this.http = http;
        var target = Exchanges.rawTarget(http).substring(PATH.length()).split("\\?", 2);
        this.key = PercentEncoding.decode(target[0]);
        if (target.length == 1) return;
        for (var parameter : Splitter.on('&').omitEmptyStrings().split(target[1].replace('+', ' '))) {
            var parts = parameter.split("=", 2);
            if (parameters.put(parts[0], PercentEncoding.decode(parts.length == 1 ? "" : parts[1])) != null) {
                throw invalid("parameter " + parts[0] + " is repeated");
            }
        }
    }

    static RpcException invalid(String text) {
        return RpcException.invalid("actd: " + text);
    }

    HttpRequest http() {
        return http;
    }

    /** Returns the key, or the prefix of a recursive DELETE. May be empty. */
    ByteString key() {
        return key;
    }

    /** Rejects all other parameters, so that a misspelt condition does not make a write unconditional. */
    void allowOnly(String... names) {
        var allowed = List.of(names);
        for (var name : parameters.keySet()) {
            if (!allowed.contains(name)) {
                throw invalid("unknown parameter " + name + "; this request accepts " + String.join(", ", allowed));
            }
        }
    }

    boolean has(String name) {
        return parameters.containsKey(name);
    }

    /** Returns the value of a parameter; empty if it is absent. */
    ByteString bytes(String name) {
        return parameters.getOrDefault(name, ByteString.EMPTY);
    }

    boolean flag(String name) {
        return has(name)
                && switch (bytes(name).toStringUtf8()) {
                    case "", "true" -> true;
                    case "false" -> false;
                    default -> throw invalid(name + " must be true, false or without a value");
                };
    }

    /** Parses a parameter as a number; 0 if it is absent. */
    long number(String name) {
        return has(name) ? number(name, bytes(name).toStringUtf8()) : 0;
    }

    static long number(String name, String text) {
        if (!NUMBER.matcher(text).matches()) throw invalid(name + " must be a number, 0 or greater");
        return Long.parseLong(text);
    }

    Optional<String> header(String name) {
        return http.getHeader(name).map(HttpHeader::value);
    }

    /** Returns the credentials in the Authorization header, if it has this scheme. */
    Optional<String> credentials(String scheme) {
        return header("authorization")
                .filter(value -> value.regionMatches(true, 0, scheme + " ", 0, scheme.length() + 1))
                .map(value -> value.substring(scheme.length()).strip());
    }

    /** Returns the metadata for a call on behalf of this request, without a token. */
    Map<String, String> metadata() {
        var metadata = new HashMap<String, String>();
        header("traceparent").ifPresent(value -> metadata.put("traceparent", value));
        return metadata;
    }
}
