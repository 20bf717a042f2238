package io.actd.extensions.audit;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;

/** Builds one line of the audit log, which is a JSON object that begins with the time and the member. */
final class AuditRecord implements Closeable {
    /**
     * Beyond this size a record lists only mutations, because a request may have thousands of keys of a megabyte each.
     */
    private static final int MAX_BYTES = 16 << 10;

    private static final int MAX_TEXT_BYTES = 1 << 10;

    /**
     * The parser of requests limits their depth. Jackson's own limit is lower, and would lose the record of a deeply
     * nested txn.
     */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .streamWriteConstraints(StreamWriteConstraints.builder()
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .build())
            .build();

    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
    final JsonGenerator json;

    AuditRecord(String member) throws IOException {
        json = FACTORY.createGenerator(bytes);
        json.writeStartObject();
        json.writeStringField("ts", TIME.format(Instant.now()));
        json.writeStringField("member", member);
    }

    /** Returns whether no more details should be added. */
    boolean isOverLimit() {
        return bytes.size() + json.getOutputBuffered() > MAX_BYTES;
    }

    void writeTo(AuditSink sink) throws IOException {
        sink.write(finish());
    }

    /** Ends the object, and returns the line with its newline. */
    byte[] finish() throws IOException {
        json.writeEndObject();
        json.flush();
        bytes.write('\n');
        return bytes.toByteArray();
    }

    void writeField(String name, String text) throws IOException {
        json.writeFieldName(name);
        text(ByteString.copyFromUtf8(text));
    }

    /**
     * Writes UTF-8 as a string, and other bytes as {@code {"base64":"…"}}. Either is truncated to 1 KiB and then
     * carries the SHA-256 of the whole value.
     */
    void text(ByteString text) throws IOException {
        int end = Math.min(text.size(), MAX_TEXT_BYTES);
        boolean truncated = end < text.size();
        if (text.isValidUtf8()) {
            while (truncated && (text.byteAt(end) & 0xc0) == 0x80) end--; // do not split a UTF-8 sequence
            var displayed =
                    truncated ? text.substring(0, end).concat(ByteString.copyFromUtf8("…" + sha256(text))) : text;
            json.writeUTF8String(displayed.toByteArray(), 0, displayed.size());
        } else {
            json.writeStartObject();
            json.writeBinaryField("base64", text.substring(0, end).toByteArray());
            if (truncated) json.writeStringField("sha256", sha256(text));
            json.writeEndObject();
        }
    }

    private static String sha256(ByteString text) {
        return Hashing.sha256().hashBytes(text.toByteArray()).toString();
    }

    @Override
    public void close() throws IOException {
        json.close();
    }
}
