package io.actd.extensions.inspection.kubernetes;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.actd.extensions.inspection.kubernetes.Definitions.Field;
import io.actd.extensions.inspection.kubernetes.Definitions.JsonOption;
import io.actd.extensions.inspection.kubernetes.Definitions.MessageType;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a protobuf message of Kubernetes into the tree that its JSON has. Unknown fields are named by their numbers. It
 * does not use {@code DynamicMessage}, whose allocations cannot be limited.
 *
 * @param managedFields whether to read those of the object itself, which are often half of it
 */
record ProtobufReader(DecodingBudget budget, boolean managedFields) {
    private static final MessageType UNKNOWN = new MessageType("", false, Map.of());
    private static final Set<Object> EMPTY = Set.of("", ByteString.EMPTY, 0L, 0.0, false);
    private static final DateTimeFormatter MICROSECONDS =
            new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

    private static final class Items extends ArrayList<@Nullable Object> {}

    Fields read(ByteString bytes, MessageType type, int depth) throws IOException {
        var object = new Fields();
        var in = bytes.newCodedInput();
        in.enableAliasing(true);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            budget.chargeNode(depth);
            int number = WireFormat.getTagFieldNumber(tag);
            var field = type.fields().get(number);
            if (field == null || wireType(field) != WireFormat.getTagWireType(tag)) {
                addUnknown(object, Integer.toString(number), unknown(in, tag, depth + 1));
            } else if (!managedFields && depth == 1 && field.name().equals("managedFields")) {
                in.skipField(tag);
            } else {
                add(object, field, value(in, field, depth + 1));
            }
        }
        for (var field : type.fields().values()) {
            boolean nullable = field.repeated()
                    || field.is(JsonOption.POINTER)
                    || field.type() == FieldDescriptorProto.Type.TYPE_BYTES;
            if (!nullable || field.is(JsonOption.OMITEMPTY) || object.containsKey(field.name())) continue;
            budget.chargeNode(depth);
            object.put(field.name(), null);
        }
        return object;
    }

    private static int wireType(Field field) {
        return switch (field.type()) {
            case TYPE_MESSAGE, TYPE_STRING, TYPE_BYTES -> WireFormat.WIRETYPE_LENGTH_DELIMITED;
            case TYPE_DOUBLE -> WireFormat.WIRETYPE_FIXED64;
            default -> WireFormat.WIRETYPE_VARINT;
        };
    }

    private @Nullable Object value(CodedInputStream in, Field field, int depth) throws IOException {
        return switch (field.type()) {
            case TYPE_MESSAGE -> message(in.readBytes(), Definitions.named(field.typeName()), depth);
            case TYPE_STRING -> text(in.readBytes());
            case TYPE_BYTES -> in.readBytes();
            case TYPE_DOUBLE -> in.readDouble();
            case TYPE_BOOL -> in.readBool();
            default -> in.readInt64();
        };
    }

    private static void add(Fields object, Field field, @Nullable Object value) {
        var name = field.name();
        if (value instanceof Fields inner && field.is(JsonOption.INLINE)) {
            // The numbers of unknown fields could collide with those of the enclosing message.
            inner.forEach((key, each) -> object.put(Character.isDigit(key.charAt(0)) ? name + "." + key : key, each));
        } else if (value instanceof Fields entry
                && Definitions.named(field.typeName()).isMapEntry()) {
            ((Fields) object.computeIfAbsent(name, absent -> new Fields())).put(entry.text("key"), entry.get("value"));
        } else if (field.repeated()) {
            ((Items) object.computeIfAbsent(name, absent -> new Items())).add(value);
        } else if (!isOmitted(field, value)) {
            object.put(name, value);
        }
    }

    /**
     * Returns whether Go's JSON would omit this value. Go writes every field that is no pointer to protobuf, even if
     * its JSON omits it.
     */
    private static boolean isOmitted(Field field, @Nullable Object value) {
        if (field.is(JsonOption.POINTER)) return false;
        if (value == null) return field.is(JsonOption.OMITZERO);
        return field.is(JsonOption.OMITEMPTY)
                && field.type() != FieldDescriptorProto.Type.TYPE_MESSAGE
                && EMPTY.contains(value);
    }

    /**
     * Reads a message as the value that it has in JSON. The cases are the types that have their own
     * {@code MarshalJSON}.
     */
    private @Nullable Object message(ByteString bytes, MessageType type, int depth) throws IOException {
        var object = read(bytes, type, depth);
        var first = type.fields().get(1);
        if (first == null) return object;
        var firstValue = object.get(first.name());
        return switch (type.name()) {
            case "Time" ->
                object.isEmpty()
                        ? null
                        : Instant.ofEpochSecond(object.integer("seconds")).toString();
            case "MicroTime" ->
                object.isEmpty()
                        ? null
                        : MICROSECONDS.format(
                                Instant.ofEpochSecond(object.integer("seconds"), object.integer("nanos")));
            case "Duration" -> duration(Duration.ofNanos(object.integer("duration")));
            case "Quantity" -> firstValue;
            case "IntOrString" -> object.get(object.integer("type") == 0 ? "intVal" : "strVal");
            case "RawExtension", "FieldsV1", "JSON" ->
                firstValue instanceof ByteString raw ? embedded(raw, depth) : null;
            case "JSONSchemaPropsOrBool" -> object.getOrDefault("schema", firstValue);
            case "JSONSchemaPropsOrArray" -> object.getOrDefault("schema", object.get("jSONSchemas"));
            case "JSONSchemaPropsOrStringArray" -> object.getOrDefault("schema", object.get("property"));
            default -> first.is(JsonOption.UNWRAP) ? firstValue : object;
        };
    }

    private static String duration(Duration duration) {
        if (duration.isNegative()) return "-" + duration(duration.negated());
        var seconds = BigDecimal.valueOf(duration.toNanosPart(), 9).add(BigDecimal.valueOf(duration.toSecondsPart()));
        return (duration.toHours() > 0 ? duration.toHours() + "h" : "")
                + (duration.toMinutes() > 0 ? duration.toMinutesPart() + "m" : "")
                + seconds.stripTrailingZeros().toPlainString() + "s";
    }

    private @Nullable Object embedded(ByteString raw, int depth) throws IOException {
        budget.chargeAttempt();
        try {
            return JsonReader.read(raw, budget, depth);
        } catch (JsonProcessingException notJson) {
            return raw;
        }
    }

    private static void addUnknown(Fields object, String number, Object value) {
        var earlier = object.putIfAbsent(number, value);
        if (earlier instanceof Items items) {
            items.add(value);
        } else if (earlier != null) {
            var items = new Items();
            items.add(earlier);
            items.add(value);
            object.put(number, items);
        }
    }

    private Object unknown(CodedInputStream in, int tag, int depth) throws IOException {
        return switch (WireFormat.getTagWireType(tag)) {
            case WireFormat.WIRETYPE_VARINT -> in.readInt64();
            case WireFormat.WIRETYPE_FIXED64 -> in.readFixed64();
            case WireFormat.WIRETYPE_FIXED32 -> in.readFixed32();
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> textOrMessage(in.readBytes(), depth);
            default -> throw new InvalidProtocolBufferException("invalid wire type");
        };
    }

    /**
     * Reads a length-delimited field of unknown type as a message, a text or bytes. The wire format does not tell them
     * apart, but the tags of the first three fields are control characters.
     */
    private Object textOrMessage(ByteString bytes, int depth) throws IOException {
        int printable = 0;
        while (printable < bytes.size() && (bytes.byteAt(printable) & 0xff) >= ' ') printable++;
        budget.chargeText(printable);
        try {
            if (printable < bytes.size()) return read(bytes, UNKNOWN, depth);
        } catch (InvalidProtocolBufferException noMessage) {
            budget.chargeAttempt();
            budget.chargeText(bytes.size());
        }
        return bytes.isValidUtf8() ? bytes.toStringUtf8() : bytes;
    }

    private String text(ByteString bytes) throws IOException {
        budget.chargeText(bytes.size());
        return bytes.toStringUtf8();
    }
}
