package io.actd.extensions.api.tool;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.actd.protocol.api.ResponseOp;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes messages as etcdctl does with {@code -w json} (spec CT-5): field names from the .proto files, unquoted
 * numbers, bytes in base64, and zero values omitted.
 */
public final class GoJson {
    private static final JsonFactory FACTORY =
            JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();

    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    /** Adds a field with any value that {@link #of} accepts. */
    public GoJson put(String name, @Nullable Object value) {
        fields.put(name, value);
        return this;
    }

    /** Returns an object with the fields of a message, to which more can be added. */
    public static GoJson object(Message message, boolean hexIds) {
        var json = new GoJson();
        message.getAllFields().forEach((field, value) -> json.put(field.getName(), convert(field, value, hexIds)));
        // In Go, a oneof field is a nested struct.
        return message instanceof ResponseOp ? new GoJson().put("Response", json) : json;
    }

    private static Object convert(FieldDescriptor field, Object value, boolean hexIds) {
        boolean isId = field.getName().equals("ID") || field.getName().endsWith("_id");
        return switch (value) {
            case List<?> all ->
                all.stream().map(each -> convert(field, each, hexIds)).toList();
            case Message message -> object(message, hexIds);
            case EnumValueDescriptor choice -> choice.getNumber();
            case Long number
            when field.getType() == FieldDescriptor.Type.UINT64 ->
                hexIds && isId ? Long.toHexString(number) : new BigInteger(Long.toUnsignedString(number));
            case Integer number when field.getType() == FieldDescriptor.Type.UINT32 -> Integer.toUnsignedLong(number);
            default -> value;
        };
    }

    /** Formats an object, a message, bytes, a string, a number, a boolean, or a list of these. */
    public static String of(Object value) {
        var text = new StringWriter();
        try (var json = FACTORY.createGenerator(text)) {
            write(json, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // Go escapes these for HTML. They can occur only within strings.
        return text.toString().replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026");
    }

    private static void write(JsonGenerator json, @Nullable Object value) throws IOException {
        switch (value) {
            case GoJson object -> {
                json.writeStartObject();
                for (var field : object.fields.entrySet()) {
                    json.writeFieldName(field.getKey());
                    write(json, field.getValue());
                }
                json.writeEndObject();
            }
            case List<?> all -> {
                json.writeStartArray();
                for (var each : all) write(json, each);
                json.writeEndArray();
            }
            case Message message -> write(json, object(message, false));
            case ByteString bytes -> json.writeBinary(bytes.toByteArray());
            case null, default -> json.writeObject(value);
        }
    }

    @Override
    public String toString() {
        return of(this);
    }
}
