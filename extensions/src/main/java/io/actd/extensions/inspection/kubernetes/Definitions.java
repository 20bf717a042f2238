package io.actd.extensions.inspection.kubernetes;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;

/**
 * The protobuf messages of Kubernetes 1.37.2, as {@code extensions/src/generator} writes them. They are loaded when the
 * first protobuf value is decoded, and never change afterwards.
 */
final class Definitions {
    /** A message. Its name has no package. */
    record MessageType(String name, boolean isMapEntry, Map<Integer, Field> fields) {}

    /** How Go's JSON encoder treats a field. */
    enum JsonOption {
        OMITEMPTY,
        OMITZERO,
        /** It is empty only if it is absent. */
        POINTER,
        /** Its fields belong to the enclosing object. */
        INLINE,
        /** It stands for its whole message, which is a slice in Go. */
        UNWRAP
    }

    /** A field with its JSON name. Only a message has a {@code typeName}. */
    record Field(
            String name, FieldDescriptorProto.Type type, String typeName, boolean repeated, Set<JsonOption> options) {
        boolean is(JsonOption option) {
            return options.contains(option);
        }
    }

    private static final Map<String, MessageType> BY_NAME = new HashMap<>();
    private static final Map<List<String>, MessageType> BY_KIND = new HashMap<>();

    static {
        try (var in = new GZIPInputStream(
                Objects.requireNonNull(Definitions.class.getResourceAsStream("definitions.binpb.gz")))) {
            for (var file : FileDescriptorSet.parseFrom(in).getFileList()) {
                for (var message : file.getMessageTypeList()) {
                    var type = add("." + file.getPackage(), message);
                    if (file.hasName()) BY_KIND.put(List.of(file.getName(), type.name()), type);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Definitions() {}

    private static MessageType add(String scope, DescriptorProto message) {
        var fullName = scope + "." + message.getName();
        message.getNestedTypeList().forEach(nested -> add(fullName, nested));
        var fields = message.getFieldList().stream()
                .collect(Collectors.toUnmodifiableMap(FieldDescriptorProto::getNumber, Definitions::field));
        var type = new MessageType(message.getName(), message.getOptions().getMapEntry(), fields);
        BY_NAME.put(fullName, type);
        return type;
    }

    private static Field field(FieldDescriptorProto field) {
        var tag = Splitter.on(',').splitToList(field.getJsonName());
        var options = EnumSet.allOf(JsonOption.class);
        options.removeIf(option -> tag.lastIndexOf(Ascii.toLowerCase(option.name())) < 1);
        boolean repeated = field.getLabel() == FieldDescriptorProto.Label.LABEL_REPEATED;
        return new Field(tag.getFirst(), field.getType(), field.getTypeName(), repeated, options);
    }

    static MessageType named(String fullName) {
        return Objects.requireNonNull(BY_NAME.get(fullName), fullName);
    }

    /**
     * Returns the protobuf definition of a kind. For an unknown kind, returns a message with only the metadata, which
     * is the first field of every stored object.
     */
    static MessageType ofKind(String apiVersion, String kind) {
        return BY_KIND.getOrDefault(
                List.of(apiVersion, kind), named(".k8s.io.apimachinery.pkg.apis.meta.v1.PartialObjectMetadata"));
    }
}
