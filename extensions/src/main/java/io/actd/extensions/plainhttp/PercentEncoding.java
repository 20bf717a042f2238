package io.actd.extensions.plainhttp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.actd.requests.RpcException;
import java.net.URLDecoder;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Percent-encoding of bytes (RFC 3986 §2.1). Keys need not be UTF-8, and a plus sign is no space. */
final class PercentEncoding {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final Pattern MALFORMED = Pattern.compile("%(?!\\p{XDigit}{2})");

    private PercentEncoding() {}

    /**
     * Decodes percent escapes, and leaves a plus sign as it is.
     *
     * @param text one char for each byte
     * @throws RpcException if an escape is malformed
     */
    static ByteString decode(String text) {
        if (MALFORMED.matcher(text).find()) throw PlainRequest.invalid("malformed percent-encoding; write % as %25");
        return ByteString.copyFrom(URLDecoder.decode(text.replace("+", "%2B"), ISO_8859_1), ISO_8859_1);
    }

    /**
     * Returns the key in a form that is valid in a path and in a query. Slashes are kept, unless the key has a segment
     * that clients would remove: they would turn {@code a/../b} into the key {@code b}.
     */
    static String encode(ByteString key) {
        var text = new StringBuilder(key.size());
        for (int i = 0; i < key.size(); i++) {
            char c = (char) (key.byteAt(i) & 0xff);
            if (c < 0x80 && (Character.isLetterOrDigit(c) || "/-._~:@".indexOf(c) >= 0)) text.append(c);
            else HEX.toHexDigits(text.append('%'), (byte) c);
        }
        var path = "/" + text + "/";
        return path.contains("/./") || path.contains("/../") ? text.toString().replace("/", "%2F") : text.toString();
    }
}
