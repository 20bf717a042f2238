package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Writes messages as etcdctl does with {@code -w json} (spec CT-5): field names from the .proto files, unquoted
 * numbers, bytes in base64, and zero values omitted.
 */
final class GoJson {
    private final boolean hexIds;

    /**
     * @param hexIds whether IDs are written as hexadecimal strings
     */
    GoJson(boolean hexIds) {
        this.hexIds = hexIds;
    }

    static String of(Message message) {
        return new GoJson(false).text(message);
    }

    String text(MessageOrBuilder message) {
        var fields = "{" + fields(message) + "}";
        // In Go, a oneof field is a nested struct.
        return message.getDescriptorForType().getName().equals("ResponseOp") ? "{\"Response\":" + fields + "}" : fields;
    }

    /** The fields of a message, without braces around them. */
    String fields(MessageOrBuilder message) {
        return message.getAllFields().entrySet().stream()
                .map(field -> "\"" + field.getKey().getName() + "\":" + value(field.getKey(), field.getValue()))
                .collect(Collectors.joining(","));
    }

    private String value(FieldDescriptor field, Object value) {
        if (value instanceof List<?> many) {
            return many.stream().map(each -> one(field, each)).collect(Collectors.joining(",", "[", "]"));
        }
        return one(field, value);
    }

    private String one(FieldDescriptor field, Object value) {
        return switch (value) {
            case Message message -> text(message);
            case ByteString bytes -> "\"" + Base64.getEncoder().encodeToString(bytes.toByteArray()) + "\"";
            case String text -> string(text);
            case EnumValueDescriptor choice -> Integer.toString(choice.getNumber());
            case Long number
            when isUnsigned(field) ->
                hexIds && isId(field) ? "\"" + Long.toHexString(number) + "\"" : Long.toUnsignedString(number);
            case Integer number when isUnsigned(field) -> Integer.toUnsignedString(number);
            default -> value.toString();
        };
    }

    private static boolean isUnsigned(FieldDescriptor field) {
        return field.getType() == FieldDescriptor.Type.UINT64 || field.getType() == FieldDescriptor.Type.UINT32;
    }

    private static boolean isId(FieldDescriptor field) {
        return field.getName().equals("ID") || field.getName().endsWith("_id");
    }

    static String string(String text) {
        var json = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"' -> json.append("\\\"");
                case '\\' -> json.append("\\\\");
                case '\n' -> json.append("\\n");
                case '\r' -> json.append("\\r");
                case '\t' -> json.append("\\t");
                default -> {
                    if (c < 0x20 || c == '<' || c == '>' || c == '&') json.append(String.format("\\u%04x", (int) c));
                    else json.append(c);
                }
            }
        }
        return json.append('"').toString();
    }
}
