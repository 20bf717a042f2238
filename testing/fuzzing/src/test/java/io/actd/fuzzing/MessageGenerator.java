package io.actd.fuzzing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Builds protobuf messages in which each byte of an input chooses one value: one that {@link SampleState} knows, or an
 * extreme one.
 */
public final class MessageGenerator {
    private static final int MAX_DEPTH = 6;
    private static final List<Long> NUMBERS = List.of(
            3L,
            0L,
            1L,
            2L,
            4L,
            5L,
            6L,
            7L,
            60L,
            -1L,
            -2L,
            9_000_000_000L,
            SampleState.MILLIS,
            (long) Integer.MAX_VALUE,
            1L << 31,
            1L << 32,
            Long.MAX_VALUE - 1,
            Long.MAX_VALUE,
            Long.MIN_VALUE);
    private static final List<String> TEXTS = List.of(
            "a",
            "",
            "b",
            "a/",
            "a/1",
            "a0",
            "z",
            "/",
            "root",
            "\0",
            "a\0",
            "\377",
            "\377\377",
            "3.6",
            "http://a:1",
            "a".repeat(300));

    private final ByteBuffer choices;

    private MessageGenerator(byte[] choices) {
        this.choices = ByteBuffer.wrap(choices);
    }

    /** Missing choices count as 0, which gives a plausible message. */
    public static Message generate(Message prototype, byte... choices) {
        return new MessageGenerator(choices).fill(prototype.newBuilderForType(), 0);
    }

    private Message fill(Message.Builder message, int depth) {
        if (depth == MAX_DEPTH) return message.build();
        var type = message.getDescriptorForType();
        var chosen = type.getOneofs().stream()
                .map(oneof -> choose(oneof.getFields()))
                .toList();
        for (var field : type.getFields()) {
            if (field.getContainingOneof() != null && !chosen.contains(field)) continue;
            if (field.isRepeated()) {
                for (int left = choose(List.of(1, 0, 2, 3)); left > 0; left--) {
                    message.addRepeatedField(field, value(message, field, depth));
                }
            } else if (!field.hasPresence() || choose(List.of(true, true, true, false))) {
                message.setField(field, value(message, field, depth));
            }
        }
        return message.build();
    }

    private Object value(Message.Builder message, FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case MESSAGE -> fill(message.newBuilderForField(field), depth + 1);
            case LONG -> choose(NUMBERS);
            case INT -> choose(NUMBERS).intValue();
            case FLOAT -> choose(NUMBERS).floatValue();
            case DOUBLE -> choose(NUMBERS).doubleValue();
            case BOOLEAN -> choose(List.of(false, true));
            case STRING -> choose(TEXTS);
            case BYTE_STRING ->
                ByteString.copyFrom(
                        choose(field.getName().equals("range_end") ? TEXTS.subList(2, TEXTS.size()) : TEXTS),
                        StandardCharsets.ISO_8859_1);
            case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown(choose(List.of(0, 1, 2, 3, 4, 99, -1)));
        };
    }

    private <T> T choose(List<T> values) {
        return values.get(choices.hasRemaining() ? Byte.toUnsignedInt(choices.get()) % values.size() : 0);
    }
}
