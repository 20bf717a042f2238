package io.actd.extensions.plainhttp;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import io.actd.protocol.mvcc.KeyValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Writes a key-value as one line of JSON. A key or a value that is not text is in {@code key_base64} or {@code value_base64}
 * instead, so that no byte is lost and the line is at most about twice as long as the data.
 */
final class KeyValueJson {
    private static final JsonFactory JSON = new JsonFactory();

    private KeyValueJson() {}

    /** Appends the object without a line end. A deleted key has only its name and {@code mod_revision}. */
    static void write(KeyValue keyValue, ByteArrayOutputStream target) {
        try (var out = JSON.createGenerator(target)) {
            out.writeStartObject();
            writeBytes("key", keyValue.getKey(), out);
            if (keyValue.getVersion() > 0) {
                writeBytes("value", keyValue.getValue(), out);
                out.writeNumberField("version", keyValue.getVersion());
                out.writeNumberField("create_revision", keyValue.getCreateRevision());
            }
            out.writeNumberField("mod_revision", keyValue.getModRevision());
            if (keyValue.getLease() != 0) out.writeStringField("lease", Long.toHexString(keyValue.getLease()));
            out.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void writeBytes(String name, ByteString bytes, JsonGenerator out) throws IOException {
        var array = bytes.toByteArray();
        if (isText(array)) {
            out.writeFieldName(name);
            out.writeUTF8String(array, 0, array.length);
        } else {
            out.writeBinaryField(name + "_base64", array);
        }
    }

    private static boolean isText(byte[] bytes) {
        for (byte b : bytes) {
            if (b >= 0 && b < ' ' && b != '\t' && b != '\n' && b != '\r') return false;
        }
        return Utf8.isWellFormed(bytes);
    }
}
