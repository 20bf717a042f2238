package io.actd.protocol.naming;

import com.google.gson.JsonObject;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads and writes the value of an instance, such as {@code {"Op":0,"Addr":"10.0.0.7:80","Metadata":null}}. As in Go,
 * unknown fields and the case of field names are ignored.
 */
public final class InstanceValue {
    private static final String NOT_AN_OBJECT = "the value is not a JSON object";

    private InstanceValue() {}

    /**
     * Returns the value of an instance. The metadata is a string that contains a JSON object: the resolver of etcd 3.6
     * passes it to gRPC-Go, which compares it with {@code ==}, and Go cannot compare maps.
     */
    public static String format(String address, Map<String, String> metadata) {
        var fields = new JsonObject();
        new TreeMap<>(metadata).forEach(fields::addProperty);
        var json = new JsonObject();
        json.addProperty("Op", 0);
        json.addProperty("Addr", address);
        json.addProperty("Metadata", metadata.isEmpty() ? null : fields.toString());
        return json.toString();
    }

    /**
     * Returns the address as it was written; {@link Address#parse} accepts it. Builds no tree of the other fields, so a
     * member can call it for a value of any size.
     *
     * @throws IllegalArgumentException with the reason, and without the value, if the value is not an instance
     */
    public static String address(String value) {
        String address = null;
        try (var reader = new JsonReader(new StringReader(value))) {
            reader.setStrictness(Strictness.STRICT);
            if (reader.peek() != JsonToken.BEGIN_OBJECT) throw new IllegalArgumentException(NOT_AN_OBJECT);
            reader.beginObject();
            while (reader.hasNext()) {
                if (!reader.nextName().equalsIgnoreCase("Addr") || reader.peek() == JsonToken.NULL) reader.skipValue();
                else if (reader.peek() == JsonToken.STRING) address = reader.nextString();
                else throw new IllegalArgumentException("addr has the wrong type");
            }
            reader.endObject();
            if (reader.peek() != JsonToken.END_DOCUMENT) throw new IllegalArgumentException(NOT_AN_OBJECT);
        } catch (IOException e) {
            throw new IllegalArgumentException(NOT_AN_OBJECT, e);
        }
        if (address == null) throw new IllegalArgumentException("the value has no Addr");
        Address.parse(address);
        return address;
    }
}
