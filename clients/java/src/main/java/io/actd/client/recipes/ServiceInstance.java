package io.actd.client.recipes;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.actd.client.KeyValue;
import io.actd.protocol.naming.Address;
import io.actd.protocol.naming.InstanceValue;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/**
 * A registered address of a service.
 *
 * @param address e.g. {@code 10.0.0.7:8080}
 * @param metadata what the instance says about itself, such as its zone or version. Of the metadata that another client
 *     has registered, values other than strings appear as JSON text, and anything but an object under the empty name.
 */
public record ServiceInstance(String address, Map<String, String> metadata) {
    /** Copies the metadata. */
    public ServiceInstance {
        metadata = Map.copyOf(metadata);
    }

    /**
     * Returns the host of the address. As in a URI, an IPv6 address has brackets.
     *
     * @throws IllegalArgumentException if the address is malformed, which one from a {@link ServiceRegistry} never is
     */
    public String host() {
        var host = Address.parse(address).host();
        return host.contains(":") ? "[" + host + "]" : host;
    }

    /** Returns the port; empty if another client has registered only a host. Throws like {@link #host}. */
    public OptionalInt port() {
        int port = Address.parse(address).port();
        return port == 0 ? OptionalInt.empty() : OptionalInt.of(port);
    }

    /** Returns empty for a value that is not an instance. */
    static Optional<ServiceInstance> parse(KeyValue keyValue) {
        var value = keyValue.asString();
        try {
            return Optional.of(new ServiceInstance(InstanceValue.address(value), parseMetadata(value)));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Map<String, String> parseMetadata(String value) {
        JsonElement metadata = JsonNull.INSTANCE;
        if (parseJson(value) instanceof JsonObject fields) {
            for (var name : fields.keySet()) {
                if (name.equalsIgnoreCase("Metadata")) metadata = fields.get(name);
            }
        }
        if (metadata.isJsonNull()) return Map.of();
        if (!(parseJson(text(metadata)) instanceof JsonObject entries)) return Map.of("", text(metadata));
        return entries.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> text(entry.getValue())));
    }

    private static String text(JsonElement json) {
        return json.isJsonPrimitive() ? json.getAsString() : json.toString();
    }

    private static JsonElement parseJson(String text) {
        try {
            return JsonParser.parseString(text);
        } catch (JsonParseException e) {
            return JsonNull.INSTANCE;
        }
    }
}
