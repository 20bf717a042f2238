package io.actd.extensions.inspection;

/**
 * Finds a text in bytes, ignoring the case of ASCII letters. It uses the algorithm of Knuth, Morris and Pratt, so the
 * time is linear for any input.
 */
final class TextMatcher {
    private final byte[] text;

    /** For each length of a partial match, the length of its longest proper suffix that also starts the text. */
    private final int[] fallback;

    /** Creates a matcher that ignores the case of ASCII letters. The empty text occurs everywhere. */
    TextMatcher(byte[] wanted) {
        text = new byte[wanted.length];
        fallback = new int[wanted.length + 1];
        for (int i = 0; i < text.length; i++) {
            text[i] = lowerCase(wanted[i]);
            if (i > 0) fallback[i + 1] = advance(fallback[i], text[i]);
        }
    }

    boolean occursIn(byte[] bytes) {
        int matched = 0;
        for (int i = 0; i < bytes.length && matched < text.length; i++) matched = advance(matched, lowerCase(bytes[i]));
        return matched == text.length;
    }

    private int advance(int matched, byte next) {
        while (matched > 0 && text[matched] != next) matched = fallback[matched];
        return text[matched] == next ? matched + 1 : 0;
    }

    private static byte lowerCase(byte value) {
        return value >= 'A' && value <= 'Z' ? (byte) (value - 'A' + 'a') : value;
    }
}
