package io.actd.api.gateway;

import com.fasterxml.jackson.core.JsonEncoding;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.actd.api.call.GrpcStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;

/** Writes messages as JSON: names as in the {@code .proto}, defaults left out (spec wire.md §8.2). */
final class JsonWriter {
    private static final JsonFactory FACTORY =
            new JsonFactoryBuilder().rootValueSeparator((String) null).build();

    /** Room for a small answer besides its bytes: names, quotes, numbers in full. */
    private static final int ROOM_BYTES = 256;

    private JsonWriter() {}

    interface Content {
        void write(JsonGenerator out) throws IOException;
    }

    static byte[] message(Message message) {
        return written(message.getSerializedSize(), out -> write(message, out));
    }

    /** One line of a stream: {@code {"result":…}}. */
    static byte[] result(Message message) {
        return written(message.getSerializedSize(), out -> {
            out.writeStartObject();
            out.writeFieldName("result");
            write(message, out);
            out.writeEndObject();
            out.writeRaw('\n');
        });
    }

    /** {@code {"code":…,"message":…}}, a {@code google.rpc.Status}. */
    static byte[] status(GrpcStatus status) {
        return written(status.message().length(), out -> write(status, out));
    }

    /** The last line of a stream that failed. */
    static byte[] error(GrpcStatus status) {
        return written(status.message().length(), out -> {
            out.writeStartObject();
            out.writeFieldName("error");
            write(status, out);
            out.writeEndObject();
            out.writeRaw('\n');
        });
    }

    private static void write(GrpcStatus status, JsonGenerator out) throws IOException {
        out.writeStartObject();
        out.writeNumberField("code", status.code());
        if (!status.message().isEmpty()) out.writeStringField("message", status.message());
        out.writeEndObject();
    }

    static byte[] written(int messageBytes, Content content) {
        var bytes = new ByteArrayOutputStream(messageBytes + messageBytes / 2 + ROOM_BYTES);
        try (var out = FACTORY.createGenerator(bytes, JsonEncoding.UTF8)) {
            content.write(out);
        } catch (IOException e) {
            throw new UncheckedIOException("memory does not fail to be written", e);
        }
        return bytes.toByteArray();
    }

    /** Translates the encoding of a message, which has no defaults either. That is much faster than asking a message for each field. */
    static void write(Message message, JsonGenerator out) throws IOException {
        writeFields(
                JsonType.of(message.getDescriptorForType()), CodedInputStream.newInstance(message.toByteArray()), out);
    }

    private static void writeFields(JsonType type, CodedInputStream in, JsonGenerator out) throws IOException {
        out.writeStartObject();
        for (int tag = in.readTag(); tag != 0; tag = in.getLastTag()) {
            var field = type.field(WireFormat.getTagFieldNumber(tag));
            if (field == null) {
                in.skipField(tag);
                in.readTag();
                continue;
            }
            out.writeFieldName(type.name(field));
            if (field.isRepeated()) out.writeStartArray();
            do writeValue(field, in, out);
            while (in.readTag() == tag);
            if (field.isRepeated()) out.writeEndArray();
        }
        out.writeEndObject();
    }

    private static void writeValue(FieldDescriptor field, CodedInputStream in, JsonGenerator out) throws IOException {
        if (field.isPackable()) throw unused(field);
        switch (field.getType()) {
            case MESSAGE -> {
                int outer = in.pushLimit(in.readRawVarint32());
                writeFields(JsonType.of(field.getMessageType()), in, out);
                in.popLimit(outer);
            }
            case BYTES -> {
                var text = Base64.getEncoder().encode(in.readByteArray());
                out.writeRawUTF8String(text, 0, text.length);
            }
            case INT64 -> out.writeString(Long.toString(in.readInt64()));
            case UINT64 -> out.writeString(Long.toUnsignedString(in.readUInt64()));
            case UINT32 -> out.writeNumber(Integer.toUnsignedLong(in.readUInt32()));
            case BOOL -> out.writeBoolean(in.readBool());
            case STRING -> out.writeString(in.readString());
            case ENUM -> {
                int number = in.readEnum();
                var known = field.getEnumType().findValueByNumber(number);
                if (known == null) out.writeNumber(number);
                else out.writeString(known.getName());
            }
            default -> throw unused(field);
        }
    }

    private static IllegalStateException unused(FieldDescriptor field) {
        return new IllegalStateException(field.getFullName() + " is of a kind that no answer of etcd has");
    }
}
