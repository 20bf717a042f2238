package io.actd.grpc.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Looks up the fields of a message by their proto name or their JSON name. */
final class JsonType {
    private static final Map<Descriptor, JsonType> CACHE = new ConcurrentHashMap<>();

    private final Map<String, FieldDescriptor> byName = new HashMap<>();

    private JsonType(Descriptor message) {
        var fields = message.getFields();
        if (fields.size() > Long.SIZE)
            throw new IllegalArgumentException(message.getFullName() + " has too many fields");
        for (var field : fields) {
            byName.put(field.getName(), field);
            byName.put(field.getJsonName(), field);
        }
    }

    static JsonType of(Descriptor message) {
        var known = CACHE.get(message);
        return known != null ? known : CACHE.computeIfAbsent(message, JsonType::new);
    }

    @Nullable
    FieldDescriptor field(String name) {
        return byName.get(name);
    }
}
