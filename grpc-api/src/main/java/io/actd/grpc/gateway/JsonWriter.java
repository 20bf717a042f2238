package io.actd.grpc.gateway;

import com.fasterxml.jackson.core.JsonEncoding;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.Message;
import io.actd.requests.GrpcStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** Writes messages as JSON: names as in the {@code .proto}, defaults left out (spec wire.md §8.2). */
public final class JsonWriter {
    private static final JsonFactory FACTORY =
            new JsonFactoryBuilder().rootValueSeparator((String) null).build();

    /** Initial buffer space for field names, quotes and decimal numbers. */
    private static final int OVERHEAD_BYTES = 256;

    private JsonWriter() {}

    interface Content {
        void write(JsonGenerator out) throws IOException;
    }

    static byte[] message(Message message) {
        return toBytes(message.getSerializedSize(), out -> write(message, out));
    }

    /** Returns one line of a stream: {@code {"result":…}}. */
    static byte[] result(Message message) {
        return line("result", message.getSerializedSize(), out -> write(message, out));
    }

    /** Encodes a {@code google.rpc.Status}, which has a code and a message. */
    public static byte[] status(GrpcStatus status) {
        return toBytes(status.message().length(), out -> write(status, false, out));
    }

    /**
     * Returns the last line of a stream that failed. FAILED_PRECONDITION, with which a standby refuses a keep-alive,
     * also gets the field {@code grpc_code} of etcd 3.5. Without it, Patroni 3 demotes its primary instead of retrying.
     */
    static byte[] error(GrpcStatus status) {
        boolean hasGrpcCode = status.code() == GrpcStatus.FAILED_PRECONDITION;
        return line("error", status.message().length(), out -> write(status, hasGrpcCode, out));
    }

    private static byte[] line(String field, int messageBytes, Content value) {
        return toBytes(messageBytes, out -> {
            out.writeStartObject();
            out.writeFieldName(field);
            value.write(out);
            out.writeEndObject();
            out.writeRaw('\n');
        });
    }

    private static void write(GrpcStatus status, boolean hasGrpcCode, JsonGenerator out) throws IOException {
        out.writeStartObject();
        out.writeNumberField("code", status.code());
        if (hasGrpcCode) out.writeNumberField("grpc_code", status.code());
        if (!status.message().isEmpty()) out.writeStringField("message", status.message());
        out.writeEndObject();
    }

    static byte[] toBytes(int messageBytes, Content content) {
        var bytes = new ByteArrayOutputStream(messageBytes + messageBytes / 2 + OVERHEAD_BYTES);
        try (var out = generator(bytes)) {
            content.write(out);
        } catch (IOException e) {
            throw new UncheckedIOException("failed to write JSON to an in-memory buffer", e);
        }
        return bytes.toByteArray();
    }

    static JsonGenerator generator(OutputStream bytes) throws IOException {
        return FACTORY.createGenerator(bytes, JsonEncoding.UTF8);
    }

    static void write(Message message, JsonGenerator out) throws IOException {
        var bytes = message.toByteArray();
        new JsonTranscoder(message.getDescriptorForType(), bytes.length, out).write(bytes);
    }
}
