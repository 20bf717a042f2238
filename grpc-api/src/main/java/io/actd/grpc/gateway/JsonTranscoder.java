package io.actd.grpc.gateway;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.actd.persistence.environment.UncheckedIo;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Translates the protobuf encoding of one message to JSON. The encoding may arrive in parts that end after a field or
 * after the length prefix of a nested message, so the message need not fit into memory. Protobuf's {@code JsonFormat}
 * prints only messages that are in memory as a whole.
 */
final class JsonTranscoder {
    /** A message whose object is open. */
    private static final class OpenMessage {
        final Descriptor type;
        /** The offset in the whole encoding at which it ends. */
        final long end;
        /** The repeated field whose array is open. */
        @Nullable
        FieldDescriptor array;

        OpenMessage(Descriptor type, long end) {
            this.type = type;
            this.end = end;
        }
    }

    /** The output for one part. It keeps no large buffer between parts. */
    private static final class OutputBuffer extends ByteArrayOutputStream {
        byte[] take() {
            var bytes = toByteArray();
            buf = new byte[0];
            reset();
            return bytes;
        }
    }

    private final JsonGenerator out;
    private final ArrayDeque<OpenMessage> open = new ArrayDeque<>(4);
    private long offset;

    JsonTranscoder(Descriptor type, int sizeBytes, JsonGenerator out) throws IOException {
        this.out = out;
        begin(type, sizeBytes);
    }

    /** Returns the function that gives the JSON text for each part of such a message. */
    static UnaryOperator<byte[]> inParts(Descriptor type, int sizeBytes) {
        var text = new OutputBuffer();
        return UncheckedIo.get(() -> {
            var out = JsonWriter.generator(text);
            var transcoder = new JsonTranscoder(type, sizeBytes, out);
            return part -> {
                UncheckedIo.run(() -> {
                    transcoder.write(part);
                    out.flush();
                });
                return text.take();
            };
        });
    }

    /** Translates the next part. */
    void write(byte[] part) throws IOException {
        var in = CodedInputStream.newInstance(part);
        while (!open.isEmpty()) {
            var message = open.peek();
            if (offset + in.getTotalBytesRead() == message.end) {
                if (message.array != null) out.writeEndArray();
                out.writeEndObject();
                open.pop();
            } else if (in.isAtEnd()) {
                break;
            } else {
                writeField(message, in);
            }
        }
        offset += part.length;
    }

    private void begin(Descriptor type, long end) throws IOException {
        out.writeStartObject();
        open.push(new OpenMessage(type, end));
    }

    @SuppressWarnings("ReferenceEquality") // descriptors are singletons
    private void writeField(OpenMessage message, CodedInputStream in) throws IOException {
        int tag = in.readTag();
        var field = message.type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
        if (field == null) {
            in.skipField(tag);
            return;
        }
        if (field != message.array) {
            if (message.array != null) out.writeEndArray();
            out.writeFieldName(field.getName());
            message.array = field.isRepeated() ? field : null;
            if (field.isRepeated()) out.writeStartArray();
        }
        if (field.getType() == FieldDescriptor.Type.MESSAGE) {
            int length = in.readRawVarint32();
            begin(field.getMessageType(), offset + in.getTotalBytesRead() + length);
        } else {
            writeScalar(field, in);
        }
    }

    private void writeScalar(FieldDescriptor field, CodedInputStream in) throws IOException {
        if (field.isPackable()) throw unsupported(field);
        switch (field.getType()) {
            case BYTES -> {
                var text = Base64.getEncoder().encode(in.readByteArray());
                out.writeRawUTF8String(text, 0, text.length);
            }
            case INT64 -> out.writeString(Long.toString(in.readInt64()));
            case UINT64 -> out.writeString(Long.toUnsignedString(in.readUInt64()));
            case INT32 -> out.writeNumber(in.readInt32());
            case UINT32 -> out.writeNumber(Integer.toUnsignedLong(in.readUInt32()));
            case DOUBLE -> out.writeNumber(in.readDouble());
            case BOOL -> out.writeBoolean(in.readBool());
            case STRING -> out.writeString(in.readString());
            case ENUM -> {
                int number = in.readEnum();
                var known = field.getEnumType().findValueByNumber(number);
                if (known == null) out.writeNumber(number);
                else out.writeString(known.getName());
            }
            default -> throw unsupported(field);
        }
    }

    private static IllegalStateException unsupported(FieldDescriptor field) {
        return new IllegalStateException(field.getFullName() + " has an unsupported field type");
    }
}
