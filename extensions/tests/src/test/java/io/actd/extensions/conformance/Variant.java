package io.actd.extensions.conformance;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.common.collect.Sets;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * One way to fill in a request. By default, booleans are false, a oneof has its first field, and the other fields have
 * the values of the {@link Fixture}.
 *
 * @param choices the fields that differ from that, each with its value or a {@link Choice}
 */
record Variant(Map<FieldDescriptor, Object> choices) {
    static final Variant DEFAULT = new Variant(Map.of());

    enum Choice {
        SELECTED,
        OMITTED
    }

    /** If these varied, a call would hang or work only once, the quorum would be lost, or a lease would expire. */
    private static final Set<String> FIXED = Set.of(
            "WatchRequest.cancel_request",
            "WatchRequest.progress_request",
            "WatchCreateRequest.start_revision",
            "WatchCreateRequest.filters",
            "LockRequest.name",
            "CampaignRequest.name",
            "LeaderRequest.name",
            "MemberAddRequest.isLearner",
            "LeaseGrantRequest.TTL",
            "CompactionRequest.revision");

    /** Returns the default, and then each variant that differs from it in one field at any depth. */
    static Set<Variant> of(Descriptor type) {
        var variants = new LinkedHashSet<Variant>();
        DEFAULT.vary(type, Set.of(), variants);
        return variants;
    }

    private void vary(Descriptor type, Set<Descriptor> outer, Set<Variant> variants) {
        variants.add(this);
        if (outer.contains(type)) return;
        for (var field : type.getFields()) {
            if (FIXED.contains(name(field))) continue;
            var selected = isSelected(field) ? this : with(field, Choice.SELECTED);
            switch (field.getJavaType()) {
                case MESSAGE -> selected.vary(field.getMessageType(), Sets.union(outer, Set.of(type)), variants);
                case BOOLEAN -> variants.add(with(field, true));
                case ENUM -> field.getEnumType().getValues().forEach(value -> variants.add(with(field, value)));
                default -> variants.add(isSelected(field) ? with(field, Choice.OMITTED) : selected);
            }
        }
    }

    static String name(FieldDescriptor field) {
        return field.getContainingType().getName() + "." + field.getName();
    }

    private Variant with(FieldDescriptor field, Object choice) {
        var more = new LinkedHashMap<>(choices);
        more.put(field, choice);
        return new Variant(more);
    }

    private boolean isSelected(FieldDescriptor field) {
        var oneof = field.getContainingOneof();
        return oneof == null
                || field.equals(oneof.getFields().stream()
                        .filter(choices::containsKey)
                        .findAny()
                        .orElse(oneof.getField(0)));
    }

    boolean varies(String fieldName) {
        return choices.keySet().stream().anyMatch(field -> field.getName().equals(fieldName));
    }

    /** @param values returns null for a field that stays unset */
    Message build(Message prototype, Function<FieldDescriptor, Object> values) {
        return fill(prototype.newBuilderForType(), Set.of(), values);
    }

    private Message fill(Message.Builder message, Set<Descriptor> outer, Function<FieldDescriptor, Object> values) {
        var type = message.getDescriptorForType();
        if (outer.contains(type)) return message.build();
        for (var field : type.getFields()) {
            var value = choices.getOrDefault(field, Choice.SELECTED);
            // The compare of a txn holds, so its other branch would only double its size.
            if (value == Choice.OMITTED || !isSelected(field) || name(field).equals("TxnRequest.failure")) continue;
            if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                value = fill(message.newBuilderForField(field), Sets.union(outer, Set.of(type)), values);
            } else if (value == Choice.SELECTED) {
                value = values.apply(field);
            }
            if (value instanceof String text && field.getType() == FieldDescriptor.Type.BYTES) {
                value = copyFromUtf8(text);
            }
            if (value != null) message.setField(field, field.isRepeated() ? List.of(value) : value);
        }
        return message.build();
    }

    @Override
    public String toString() {
        return choices.entrySet().stream()
                .map(choice -> name(choice.getKey()) + "=" + choice.getValue())
                .toList()
                .toString();
    }
}
