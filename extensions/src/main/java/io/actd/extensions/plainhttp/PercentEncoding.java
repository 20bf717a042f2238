package io.actd.extensions.plainhttp;

import com.google.protobuf.ByteString;
import io.actd.requests.RpcException;
import java.util.HexFormat;

/** Percent-encoding of bytes (RFC 3986 §2.1). The JDK's URL coders work on text, so they would damage keys that are not UTF-8. */
final class PercentEncoding {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private PercentEncoding() {}

    /**
     * Throws {@link RpcException} for a malformed escape.
     *
     * @param text one char for each byte
     */
    static ByteString decode(String text) {
        var bytes = ByteString.newOutput(text.length());
        int at = 0;
        while (at < text.length()) {
            if (text.charAt(at) != '%') {
                bytes.write(text.charAt(at++));
                continue;
            }
            if (at + 2 >= text.length()
                    || !HexFormat.isHexDigit(text.charAt(at + 1))
                    || !HexFormat.isHexDigit(text.charAt(at + 2)))
                throw PlainRequest.invalid("malformed percent-encoding; write % as %25");
            bytes.write(HexFormat.fromHexDigits(text, at + 1, at + 3));
            at += 3;
        }
        return bytes.toByteString();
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
