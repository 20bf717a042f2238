package io.actd.extensions.registry.health;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.google.common.base.Ascii;
import com.google.common.net.HostAndPort;
import com.google.protobuf.ByteString;
import io.actd.extensions.registry.health.Probe.Tls;
import io.actd.protocol.GoDuration;
import io.actd.protocol.naming.Address;
import io.actd.protocol.naming.InstanceKey;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;

/** Reads and validates the key and the JSON of a check definition, which docs/how-to/health-checks.md describes. */
final class DefinitionParser {
    private static final int MAX_BYTES = 4096;
    private static final int MAX_THRESHOLD = 100;
    private static final ObjectReader JSON =
            new ObjectMapper().reader().with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    private static final Set<String> FIELDS = Set.of(
            "type",
            "target",
            "path",
            "service",
            "tls",
            "tls_skip_verify",
            "tls_server_name",
            "headers",
            "interval",
            "timeout",
            "success_threshold",
            "failure_threshold");

    private static final int MAX_HEADERS = 16;
    private static final Pattern HEADER_NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]+");
    private static final Pattern HEADER_VALUE = Pattern.compile("[\\t\\p{Print}]*");

    /** With these, a probe would be more than one request without a body. */
    private static final Set<String> RESERVED_HEADERS =
            Set.of("connection", "content-length", "transfer-encoding", "upgrade");

    private DefinitionParser() {}

    /**
     * Parses the definition of a check. A malformed one becomes a {@link Definition.Invalid} with the reason.
     *
     * @param id the key without its prefix, {@code NAME/HOST:PORT}
     */
    static Definition parse(ByteString id, ByteString value) {
        try {
            return valid(id, value);
        } catch (IllegalArgumentException e) {
            return new Definition.Invalid("invalid check: " + e.getMessage());
        }
    }

    /** Returns whether an id names an instance. If it does not, its check must not touch any instance key. */
    static boolean isInstance(ByteString id) {
        return InstanceKey.parse(id.toStringUtf8()).isNameAndAddress();
    }

    /** Returns the {@code HOST:PORT} of an id. */
    static String address(ByteString id) {
        return InstanceKey.parse(id.toStringUtf8()).id();
    }

    private static Definition valid(ByteString id, ByteString value) {
        if (!isInstance(id)) throw new IllegalArgumentException("the key must end with NAME/HOST:PORT");
        var json = object(value);
        var type = type(json);
        var target = target(text(json, "target", address(id)));
        var probe = new Probe(
                type,
                target,
                type == Probe.Type.HTTP ? path(text(json, "path", "/")) : text(json, "service", ""),
                headers(json),
                tls(json),
                serverName(json, target),
                duration(json, "timeout", "5s", Duration.ofMillis(10), Duration.ofSeconds(30)));
        return new Definition.Valid(
                probe,
                duration(json, "interval", "10s", Duration.ofSeconds(1), Duration.ofHours(24)),
                threshold(json, "success_threshold", 1),
                threshold(json, "failure_threshold", 3));
    }

    private static JsonNode object(ByteString value) {
        if (value.size() > MAX_BYTES) throw new IllegalArgumentException("larger than " + MAX_BYTES + " bytes");
        JsonNode json;
        try {
            json = JSON.readTree(value.toStringUtf8());
        } catch (IOException e) {
            throw new IllegalArgumentException("not a JSON object");
        }
        if (!json.isObject()) throw new IllegalArgumentException("not a JSON object");
        for (var field : json.properties()) {
            if (!FIELDS.contains(field.getKey())) {
                throw new IllegalArgumentException("unknown field \""
                        + Ascii.truncate(field.getKey(), 40, "...").replaceAll("\\P{Print}", "?") + "\"");
            }
        }
        return json;
    }

    private static Probe.Type type(JsonNode json) {
        var type =
                switch (text(json, "type", "")) {
                    case "http" -> Probe.Type.HTTP;
                    case "tcp" -> Probe.Type.TCP;
                    case "grpc" -> Probe.Type.GRPC;
                    default -> throw new IllegalArgumentException("type must be http, tcp or grpc");
                };
        if (type != Probe.Type.HTTP && json.has("path")) throw new IllegalArgumentException("path needs the type http");
        if (type != Probe.Type.HTTP && json.has("headers")) {
            throw new IllegalArgumentException("headers needs the type http");
        }
        if (type != Probe.Type.GRPC && json.has("service")) {
            throw new IllegalArgumentException("service needs the type grpc");
        }
        if (type == Probe.Type.TCP && flag(json, "tls")) {
            throw new IllegalArgumentException("tls needs the type http or grpc");
        }
        return type;
    }

    private static HostAndPort target(String text) {
        if (Address.isHostAndPort(text)) return HostAndPort.fromString(text);
        throw new IllegalArgumentException("target must be HOST:PORT");
    }

    /**
     * Validates the path of an HTTP check, and escapes the characters that are not ASCII. The syntax of a URI excludes
     * spaces and line breaks, with which a path could add headers or requests.
     */
    private static String path(String text) {
        try {
            var uri = new URI(text);
            var escaped = uri.toASCIIString();
            if (text.startsWith("/") && uri.getRawFragment() == null && escaped.length() <= MAX_BYTES) return escaped;
        } catch (URISyntaxException e) {
            // reported below
        }
        throw new IllegalArgumentException("path must be the path of a URL, such as /health");
    }

    /**
     * Reads and validates the headers of an HTTP check. No reason quotes a value, because reasons go to the log and to
     * the status key.
     */
    private static Map<String, String> headers(JsonNode json) {
        var object = json.path("headers");
        if (object.isMissingNode()) return Map.of();
        if (!object.isObject() || object.size() > MAX_HEADERS) {
            throw new IllegalArgumentException("headers must be an object of at most " + MAX_HEADERS + " fields");
        }
        var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
        for (var header : object.properties()) {
            var name = header.getKey();
            var value = header.getValue().textValue();
            if (!HEADER_NAME.matcher(name).matches()) throw new IllegalArgumentException("a header name is invalid");
            if (RESERVED_HEADERS.contains(Ascii.toLowerCase(name))) {
                throw new IllegalArgumentException("the header " + name + " cannot be set");
            }
            if (value == null || !HEADER_VALUE.matcher(value).matches()) {
                throw new IllegalArgumentException("a header value is not a string of printable ASCII");
            }
            if (headers.put(name, value.strip()) != null) throw new IllegalArgumentException("a header is repeated");
        }
        return Map.copyOf(headers);
    }

    private static String serverName(JsonNode json, HostAndPort target) {
        var name = text(json, "tls_server_name", target.getHost()).replaceFirst("\\.$", "");
        if (!json.has("tls_server_name")) return name;
        if (!flag(json, "tls")) throw new IllegalArgumentException("tls_server_name needs tls");
        try {
            if (name.matches("[\\w.-]{1,253}")) return new SNIHostName(name).getAsciiName();
        } catch (IllegalArgumentException e) {
            // reported below
        }
        throw new IllegalArgumentException("tls_server_name must be a host name");
    }

    private static Tls tls(JsonNode json) {
        boolean skipVerify = flag(json, "tls_skip_verify");
        if (flag(json, "tls")) return skipVerify ? Tls.UNVERIFIED : Tls.VERIFIED;
        if (skipVerify) throw new IllegalArgumentException("tls_skip_verify needs tls");
        return Tls.OFF;
    }

    private static String text(JsonNode json, String field, String defaultValue) {
        if (!json.has(field)) return defaultValue;
        if (!json.get(field).isTextual()) throw new IllegalArgumentException(field + " must be a string");
        return json.get(field).textValue();
    }

    private static boolean flag(JsonNode json, String field) {
        if (json.has(field) && !json.get(field).isBoolean()) {
            throw new IllegalArgumentException(field + " must be true or false");
        }
        return json.path(field).booleanValue();
    }

    private static Duration duration(JsonNode json, String field, String defaultValue, Duration min, Duration max) {
        try {
            var text = text(json, field, defaultValue);
            // The limit keeps the parser's regular expression from recursing deeply.
            var duration = text.length() > 32 ? Duration.ZERO : GoDuration.parse(text);
            if (duration.compareTo(min) >= 0 && duration.compareTo(max) <= 0) return duration;
        } catch (IllegalArgumentException e) {
            // reported below
        }
        throw new IllegalArgumentException(field + " must be a duration from \"" + GoDuration.format(min) + "\" to \""
                + GoDuration.format(max) + "\"");
    }

    private static int threshold(JsonNode json, String field, int defaultValue) {
        if (!json.has(field)) return defaultValue;
        var number = json.get(field);
        if (number.isInt() && number.intValue() >= 1 && number.intValue() <= MAX_THRESHOLD) return number.intValue();
        throw new IllegalArgumentException(field + " must be a number from 1 to " + MAX_THRESHOLD);
    }
}
