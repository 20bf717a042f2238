package io.actd.extensions.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.option.Options;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes the audited fields of a request. Only the fields with the option {@code audited} are recorded, so that a new
 * field cannot leak a value or a password.
 */
public final class AuditedFields {
    private static final ByteString MAX_BYTE = ByteString.copyFrom(new byte[] {-1});

    private static final Map<Descriptor, List<FieldDescriptor>> BY_TYPE = new ConcurrentHashMap<>();

    private AuditedFields() {}

    /** Returns whether the audit log shows this field of a request. */
    public static boolean isRecorded(FieldDescriptor field) {
        return field.getOptions().getExtension(Options.audited);
    }

    private static List<FieldDescriptor> recordedFields(Descriptor type) {
        return type.getFields().stream().filter(AuditedFields::isRecorded).toList();
    }

    /** Writes the message as JSON without default values, and reports its keys to {@code keys}. */
    static void write(Message message, AuditRecord line, KeyFilter keys) throws IOException {
        var fields = BY_TYPE.computeIfAbsent(message.getDescriptorForType(), AuditedFields::recordedFields);
        line.json.writeStartObject();
        for (var field : fields) {
            if (!isSet(message, field)) continue;
            line.json.writeFieldName(field.getName());
            if (field.isRepeated()) writeList((List<?>) message.getField(field), line, keys);
            else value(message.getField(field), line, keys);
        }
        line.json.writeEndObject();
        if (keys.needsKeys()) reportKeys(message, fields, keys);
    }

    private static boolean isSet(Message message, FieldDescriptor field) {
        if (field.isRepeated()) return message.getRepeatedFieldCount(field) > 0;
        boolean optional = field.hasPresence() && field.getRealContainingOneof() == null;
        if (optional || field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) return message.hasField(field);
        return !message.getField(field).equals(field.getDefaultValue());
    }

    /**
     * Writes the elements of a repeated field as a JSON array. Once the record is over its size limit, only mutations
     * are written. The key filter still sees every element.
     */
    private static void writeList(List<?> elements, AuditRecord line, KeyFilter keys) throws IOException {
        line.json.writeStartArray();
        boolean complete = true;
        for (Object element : elements) {
            if (!line.isOverLimit() || isMutation(element)) {
                value(element, line, keys);
                continue;
            }
            complete = false;
            if (!keys.needsKeys()) continue;
            try (var discarded = new AuditRecord("")) {
                discarded.json.writeFieldName("element");
                value(element, discarded, keys);
            }
        }
        if (!complete) line.json.writeString("…");
        line.json.writeEndArray();
    }

    private static boolean isMutation(Object element) {
        return element instanceof RequestOp op && op.getRequestCase() != RequestOp.RequestCase.REQUEST_RANGE;
    }

    private static void value(Object value, AuditRecord line, KeyFilter keys) throws IOException {
        switch (value) {
            case ByteString bytes -> line.text(bytes);
            case Message message -> write(message, line, keys);
            case Long number -> line.json.writeNumber(Long.toUnsignedString(number));
            case Integer number -> line.json.writeNumber(number);
            case Boolean bool -> line.json.writeBoolean(bool);
            default -> line.text(ByteString.copyFromUtf8(value.toString()));
        }
    }

    /** Reports the keys of a request to the filter. The keys of a lock or an election have its name as their prefix. */
    private static void reportKeys(Message message, List<FieldDescriptor> fields, KeyFilter keys) {
        var key = ByteString.EMPTY;
        var rangeEnd = ByteString.EMPTY;
        for (var field : fields) {
            if (field.getJavaType() != FieldDescriptor.JavaType.BYTE_STRING) continue;
            var bytes = (ByteString) message.getField(field);
            switch (field.getName()) {
                case "key" -> key = bytes;
                case "name", "prefix" -> {
                    key = bytes;
                    rangeEnd = bytes.concat(MAX_BYTE);
                }
                case "range_end" -> rangeEnd = bytes;
                default -> {}
            }
        }
        if (!key.isEmpty()) keys.addKey(key, rangeEnd);
    }
}
