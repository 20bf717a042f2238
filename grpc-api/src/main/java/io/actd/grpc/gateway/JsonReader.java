package io.actd.grpc.gateway;

import static io.actd.requests.RpcException.invalid;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.grpc.call.NestedMessageCounter;
import io.actd.persistence.environment.Clock;
import io.actd.requests.RpcException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reads messages from JSON (spec wire.md §8.2), token by token.
 *
 * <p>Protobuf's {@code JsonFormat} (3.25) cannot replace it. It first builds a tree of the whole text, which takes 63
 * MB for a request of 1.5 MB with an array of zeros in an unknown field. It also differs from etcd on 15 of 426
 * recorded requests: it accepts comments, duplicate fields and numbers such as {@code 01}, and rejects line breaks in
 * Base64.
 */
final class JsonReader {
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES) // a client chooses the names of unknown fields
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            .build();

    private static final RateLimitedLogger WARNINGS =
            new RateLimitedLogger(LoggerFactory.getLogger(JsonReader.class), Clock.system());
    private static final Pattern USUAL_NAME = Pattern.compile("[A-Za-z_-]{1,32}");
    private static final Map<Descriptor, Map<String, FieldDescriptor>> FIELDS = new ConcurrentHashMap<>();

    /** Longer Base64 is decoded in place if possible, because the parser's text takes five times its length. */
    private static final int MAX_COPIED_BYTES = 4 << 10;

    private final JsonParser in;
    private final ByteBuffer input;
    private final NestedMessageCounter nested = new NestedMessageCounter();

    private JsonReader(JsonParser in, ByteBuffer input) {
        this.input = input;
        this.in = in;
    }

    /**
     * Parses the first JSON value and ignores what follows. Empty input is an empty message. Throws
     * {@link RpcException} if the value is malformed.
     */
    static <Q extends Message> Q read(byte[] json, Parser<Q> parser) {
        int from = 0;
        while (from < json.length && isSpace(json[from])) from++;
        try {
            var empty = parser.parseFrom(ByteString.EMPTY);
            if (from == json.length) return empty;
            // With any other first byte, the parser would guess the character encoding.
            if (json[from] != '{') throw invalid("proto: syntax error: a message has to begin with {");
            var in = FACTORY.createParser(json, from, json.length - from);
            in.nextToken();
            var message = empty.newBuilderForType();
            new JsonReader(in, ByteBuffer.wrap(json, from, json.length - from).slice()).fields(message);
            @SuppressWarnings("unchecked")
            var read = (Q) message.build();
            in.close(); // recycles its buffers
            return read;
        } catch (JsonEOFException e) {
            throw invalid("unexpected EOF");
        } catch (JsonProcessingException e) {
            var at = e.getLocation();
            var where = at == null ? "" : " (line " + at.getLineNr() + ":" + at.getColumnNr() + ")";
            throw invalid("proto: syntax error" + where + ": " + e.getOriginalMessage());
        } catch (IOException e) {
            throw invalid("proto: unexpected EOF");
        }
    }

    private static boolean isSpace(byte b) {
        return b == ' ' || b == '\n' || b == '\r' || b == '\t';
    }

    /** Reads the fields of a message, from after the opening brace to the closing brace. */
    private void fields(Message.Builder message) throws IOException {
        var byName = FIELDS.computeIfAbsent(message.getDescriptorForType(), JsonReader::fieldsByName);
        var seen = new BitSet();
        while (next() != JsonToken.END_OBJECT) {
            var field = byName.get(in.currentName());
            var value = next();
            if (field == null) {
                warnIfAuth(message, "the unknown field", in.currentName());
                skip();
                continue;
            }
            if (seen.get(field.getIndex())) throw invalid("proto: duplicate field \"" + in.currentName() + "\"");
            seen.set(field.getIndex());
            if (value == JsonToken.VALUE_NULL) continue;
            var oneof = field.getContainingOneof();
            if (oneof != null && message.hasOneof(oneof)) {
                throw invalid("proto: error parsing \"" + in.currentName() + "\", oneof " + oneof.getFullName()
                        + " is already set");
            }
            if (field.isRepeated()) list(message, field);
            else set(message, field);
        }
    }

    /** Returns the fields of a message by both their proto names and their JSON names. */
    private static Map<String, FieldDescriptor> fieldsByName(Descriptor message) {
        var byName = new HashMap<String, FieldDescriptor>();
        for (var field : message.getFields()) {
            byName.put(field.getName(), field);
            byName.put(field.getJsonName(), field);
        }
        return byName;
    }

    /** Skips the value of an unknown field, which must still be valid JSON. */
    private void skip() throws IOException {
        int depth = 0;
        for (var token = in.currentToken(); ; token = next()) {
            if (token.isStructStart()) {
                depth++;
            } else if (token.isStructEnd()) {
                depth--;
            } else if (token == JsonToken.VALUE_STRING && !isValidUnicode(in.getText())) {
                throw invalid("proto: invalid escape code in string");
            }
            if (depth == 0) return;
        }
    }

    private JsonToken next() throws IOException {
        var token = in.nextToken();
        if (token == null) throw invalid("unexpected EOF");
        return token;
    }

    private void list(Message.Builder message, FieldDescriptor field) throws IOException {
        if (in.currentToken() != JsonToken.START_ARRAY) throw invalidValue(field);
        while (next() != JsonToken.END_ARRAY) {
            var value = value(message, field);
            if (value != null) message.addRepeatedField(field, value);
        }
    }

    private void set(Message.Builder message, FieldDescriptor field) throws IOException {
        var value = value(message, field);
        if (value != null) message.setField(field, value);
        else warnIfAuth(message, "the unknown value of", field.getName());
    }

    /**
     * Logs what is ignored in a request about users or roles, where a misspelled "password" sets the empty one. Values
     * and unusual names are left out, because they may be secret.
     */
    private static void warnIfAuth(Message.Builder message, String what, String fieldName) {
        var type = message.getDescriptorForType().getFullName();
        if (type.startsWith("etcdserverpb.AuthUser")
                || type.startsWith("etcdserverpb.AuthRole")
                || type.startsWith("authpb.")) {
            var shown = USUAL_NAME.matcher(fieldName).matches() ? fieldName : "...";
            WARNINGS.warn(type, "ignored " + what + " \"" + shown + "\" in the JSON of " + type);
        }
    }

    /** Returns the value of a field, or null for an unknown enum name, which counts as absent. */
    private @Nullable Object value(Message.Builder message, FieldDescriptor field) throws IOException {
        var token = in.currentToken();
        return switch (field.getJavaType()) {
            case MESSAGE -> {
                if (token != JsonToken.START_OBJECT) throw invalidValue(field);
                nested.add();
                var inner = message.newBuilderForField(field);
                fields(inner);
                yield inner.build();
            }
            case BYTE_STRING -> {
                var large = token == JsonToken.VALUE_STRING ? largeBytes() : null;
                yield large != null ? large : bytes(field, string(field));
            }
            case STRING -> requireValidUnicode(field, string(field));
            case LONG -> number(field);
            case INT -> int32(field);
            case BOOLEAN -> {
                if (token != JsonToken.VALUE_TRUE && token != JsonToken.VALUE_FALSE) throw invalidValue(field);
                yield token == JsonToken.VALUE_TRUE;
            }
            case ENUM ->
                token == JsonToken.VALUE_STRING
                        ? field.getEnumType().findValueByName(requireValidUnicode(field, in.getText()))
                        : field.getEnumType().findValueByNumberCreatingIfUnknown(int32(field));
            case FLOAT, DOUBLE ->
                throw new IllegalStateException(field.getFullName() + " has an unsupported field type");
        };
    }

    private String string(FieldDescriptor field) throws IOException {
        if (in.currentToken() != JsonToken.VALUE_STRING) throw invalidValue(field);
        return in.getText();
    }

    private long number(FieldDescriptor field) throws IOException {
        var token = in.currentToken();
        if (!token.isNumeric() && token != JsonToken.VALUE_STRING) throw invalidValue(field);
        try {
            return JsonNumbers.parse(in.getText(), field.getType() != FieldDescriptor.Type.UINT64);
        } catch (NumberFormatException e) {
            throw invalidValue(field);
        }
    }

    private int int32(FieldDescriptor field) throws IOException {
        long number = number(field);
        boolean unsigned = field.getType() == FieldDescriptor.Type.UINT32;
        if (number != (unsigned ? Integer.toUnsignedLong((int) number) : (int) number)) throw invalidValue(field);
        return (int) number;
    }

    /**
     * Decodes the current string if it is long, in the standard alphabet and without escapes. Otherwise returns null.
     */
    private @Nullable ByteString largeBytes() {
        if (input.limit() <= MAX_COPIED_BYTES) return null;
        int quote = (int) in.currentTokenLocation().getByteOffset();
        if (quote < 0) return null; // not UTF-8
        int end = quote + 1;
        while (end < input.limit() && input.get(end) != '"') end++;
        if (end - quote <= MAX_COPIED_BYTES) return null;
        try {
            var decoded = Base64.getDecoder().decode(input.slice(quote + 1, end - quote - 1));
            return UnsafeByteOperations.unsafeWrap(decoded.array(), decoded.arrayOffset(), decoded.limit());
        } catch (IllegalArgumentException otherForm) {
            return null;
        }
    }

    /**
     * Reads Base64 in either alphabet, with any line breaks. A text whose length, with line breaks, is a multiple of
     * four counts as padded, any other text as unpadded.
     */
    private ByteString bytes(FieldDescriptor field, String written) throws IOException {
        var text = written.indexOf('\n') < 0 && written.indexOf('\r') < 0
                ? written
                : written.replace("\n", "").replace("\r", "");
        boolean padded = written.length() % 4 == 0;
        if (padded ? text.length() % 4 != 0 : text.indexOf('=') >= 0) throw invalidValue(field);
        boolean urlSafe = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
        try {
            var decoder = urlSafe ? Base64.getUrlDecoder() : Base64.getDecoder();
            return UnsafeByteOperations.unsafeWrap(decoder.decode(text.getBytes(StandardCharsets.ISO_8859_1)));
        } catch (IllegalArgumentException e) {
            throw invalidValue(field);
        }
    }

    /** Returns the text, or throws if it has an unpaired surrogate. */
    private String requireValidUnicode(FieldDescriptor field, String text) throws IOException {
        if (!isValidUnicode(text)) throw invalidValue(field);
        return text;
    }

    private static boolean isValidUnicode(String text) {
        return text.codePoints()
                .noneMatch(point -> point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE);
    }

    private RpcException invalidValue(FieldDescriptor field) throws IOException {
        var kind = field.getType().name().toLowerCase(java.util.Locale.ROOT);
        var text = in.getText();
        var displayed = text.length() > 64 ? text.substring(0, 64) + "…" : text;
        return invalid("proto: invalid value for " + kind + " field " + field.getName() + ": " + displayed);
    }
}
