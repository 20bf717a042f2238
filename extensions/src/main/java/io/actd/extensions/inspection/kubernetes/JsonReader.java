package io.actd.extensions.inspection.kubernetes;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** Reads JSON, or the CBOR of Kubernetes, in which keys and strings are byte strings. */
record JsonReader(JsonParser parser, DecodingBudget budget) {
    /** The tag of self-described CBOR (RFC 8949, §3.4.6). */
    static final ByteString CBOR_PREFIX = ByteString.fromHex("d9d9f7");

    /** Marks a byte string that is not text (RFC 8949, §3.4.5.2). */
    private static final int BASE64_TAG = 22;

    static @Nullable Object read(ByteString bytes, DecodingBudget budget, int depth) throws IOException {
        // A shared factory would retain the keys of untrusted values.
        var factory = bytes.startsWith(CBOR_PREFIX) ? CBORFactory.builder() : JsonFactory.builder();
        try (var parser =
                factory.disable(JsonFactory.Feature.INTERN_FIELD_NAMES).build().createParser(bytes.newInput())) {
            if (parser.nextToken() == null) return null;
            var tree = new JsonReader(parser, budget).value(depth);
            if (parser.nextToken() != null) throw new IOException("data follows the value");
            return tree;
        }
    }

    private @Nullable Object value(int depth) throws IOException {
        budget.chargeNode(depth);
        return switch (parser.currentToken()) {
            case START_OBJECT -> {
                var object = new Fields();
                while (parser.nextToken() == JsonToken.FIELD_NAME) {
                    var name = charged(parser.currentName());
                    parser.nextToken();
                    object.put(name, value(depth + 1));
                }
                yield object;
            }
            case START_ARRAY -> {
                var items = new ArrayList<@Nullable Object>();
                while (parser.nextToken() != JsonToken.END_ARRAY) items.add(value(depth + 1));
                yield items;
            }
            case VALUE_STRING -> charged(parser.getText());
            case VALUE_EMBEDDED_OBJECT -> {
                var bytes = ByteString.copyFrom(parser.getBinaryValue());
                budget.chargeText(bytes.size());
                yield parser instanceof CBORParser cbor && cbor.getCurrentTag() == BASE64_TAG
                        ? bytes
                        : bytes.toStringUtf8();
            }
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> number();
            case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
            case VALUE_NULL -> null;
            case null, default -> throw new IOException("a value is missing");
        };
    }

    /**
     * Reads the current number, and rejects a CBOR bignum. Kubernetes writes no CBOR bignums, and printing one can take
     * seconds. Jackson limits the numbers of JSON.
     */
    private Number number() throws IOException {
        var number = parser.getNumberValue();
        if (parser instanceof CBORParser && (number instanceof BigInteger || number instanceof BigDecimal)) {
            throw new IOException("a bignum");
        }
        return number;
    }

    private String charged(String text) throws IOException {
        budget.chargeText(text.length());
        return text;
    }
}
