package io.actd.client.recipes;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.actd.client.KeyValue;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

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

    /** Reads a value of etcd's Go package {@code naming}; empty for any other value. */
    static Optional<ServiceInstance> parse(KeyValue keyValue) {
        if (!(parseJson(keyValue.asString()) instanceof JsonObject fields)
                || !(fields.get("Addr") instanceof JsonPrimitive address)
                || address.getAsString().isEmpty()) return Optional.empty();
        return Optional.of(new ServiceInstance(address.getAsString(), parseMetadata(fields.get("Metadata"))));
    }

    private static Map<String, String> parseMetadata(@Nullable JsonElement json) {
        if (json == null || json.isJsonNull()) return Map.of();
        if (!(parseJson(text(json)) instanceof JsonObject fields)) return Map.of("", text(json));
        return fields.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, field -> text(field.getValue())));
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

    /**
     * The value of the instance's key. The metadata is a string that contains a JSON object: the resolver of etcd 3.6
     * passes it to gRPC-Go, which compares it with {@code ==}, and Go cannot compare maps.
     */
    String toJson() {
        var fields = new JsonObject();
        new TreeMap<>(metadata).forEach(fields::addProperty);
        var json = new JsonObject();
        json.addProperty("Op", 0);
        json.addProperty("Addr", address);
        json.addProperty("Metadata", metadata.isEmpty() ? null : fields.toString());
        return json.toString();
    }
}
