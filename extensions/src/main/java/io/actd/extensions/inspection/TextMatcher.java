package io.actd.extensions.inspection;

import com.google.common.base.CharMatcher;
import com.google.common.base.Utf8;
import java.nio.charset.StandardCharsets;

/**
 * Finds a text in bytes, ignoring case. It uses the algorithm of Knuth, Morris and Pratt, so the time is linear for any
 * input.
 */
final class TextMatcher {
    private final byte[] text;

    /** Whether the text is UTF-8 beyond ASCII. Only then must the searched bytes be decoded. */
    private final boolean isUnicode;

    /** For each length of a partial match, the length of its longest proper suffix that also starts the text. */
    private final int[] fallback;

    /**
     * Creates a matcher. Of a text that is not UTF-8, only the ASCII letters have a case. An empty one always occurs.
     */
    TextMatcher(byte[] wanted) {
        isUnicode = Utf8.isWellFormed(wanted)
                && !CharMatcher.ascii().matchesAllOf(new String(wanted, StandardCharsets.UTF_8));
        var folded = folded(wanted);
        text = new byte[folded.length];
        fallback = new int[folded.length + 1];
        for (int i = 0; i < text.length; i++) {
            text[i] = lowerCase(folded[i]);
            if (i > 0) fallback[i + 1] = advance(fallback[i], text[i]);
        }
    }

    boolean occursIn(byte[] searched) {
        var bytes = folded(searched);
        int matched = 0;
        for (int i = 0; i < bytes.length && matched < text.length; i++) matched = advance(matched, lowerCase(bytes[i]));
        return matched == text.length;
    }

    /** Maps characters as {@link String#equalsIgnoreCase} does. */
    private byte[] folded(byte[] bytes) {
        if (!isUnicode) return bytes;
        var folded = new StringBuilder(bytes.length);
        new String(bytes, StandardCharsets.UTF_8)
                .codePoints()
                .forEach(c -> folded.appendCodePoint(Character.toLowerCase(Character.toUpperCase(c))));
        return folded.toString().getBytes(StandardCharsets.UTF_8);
    }

    private int advance(int matched, byte next) {
        while (matched > 0 && text[matched] != next) matched = fallback[matched];
        return text[matched] == next ? matched + 1 : 0;
    }

    private static byte lowerCase(byte value) {
        return value >= 'A' && value <= 'Z' ? (byte) (value - 'A' + 'a') : value;
    }
}
