package io.actd.requests;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes the keys in an error readable. The state machine writes every byte beyond ASCII as an octal escape. It must
 * keep doing so, because it stores its errors for retries, and what is printable depends on the version of Java.
 */
final class KeyEscapes {
    /** An escaped backslash, or the escapes of one character in UTF-8. */
    private static final Pattern ESCAPES = Pattern.compile("\\\\\\\\|\\\\3[0-7]{2}(?:\\\\2[0-7]{2}){1,3}");

    private static final Pattern PRINTABLE = Pattern.compile("[^\\p{C}\\p{Z}\\p{ASCII}]");

    private KeyEscapes() {}

    /** Replaces the escapes of printable characters with these characters. */
    static String unescape(String message) {
        return ESCAPES.matcher(message).replaceAll(match -> Matcher.quoteReplacement(printable(match.group())));
    }

    private static String printable(String escapes) {
        try {
            ByteString bytes = TextFormat.unescapeBytes(escapes);
            var text = bytes.toStringUtf8();
            return bytes.isValidUtf8() && PRINTABLE.matcher(text).matches() ? text : escapes;
        } catch (TextFormat.InvalidEscapeSequenceException e) {
            throw new IllegalArgumentException("the pattern has matched an invalid escape", e);
        }
    }
}
