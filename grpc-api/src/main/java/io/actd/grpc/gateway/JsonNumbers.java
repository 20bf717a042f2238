package io.actd.grpc.gateway;

import java.math.BigDecimal;
import java.util.regex.Pattern;

/** Parses integers in any JSON notation: {@code 10}, {@code 1e1}, {@code 10.0}. */
final class JsonNumbers {
    private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+-]?\\d+)?");

    /** Longer numbers fit no field, and are slow to parse. */
    private static final int MAX_CHARS = 400;

    private JsonNumbers() {}

    /**
     * Parses a signed or unsigned 64-bit integer.
     *
     * @throws NumberFormatException if the text is not a JSON number, not an integer, or out of range
     */
    static long parse(String text, boolean signed) {
        if (text.length() > MAX_CHARS || !NUMBER.matcher(text).matches()) throw new NumberFormatException(text);
        var exact = new BigDecimal(text).stripTrailingZeros();
        // Checked before the number is expanded, because 1e999999999 is a short text.
        if (exact.scale() > 0 || exact.precision() - (long) exact.scale() > 20) throw new NumberFormatException(text);
        var whole = exact.toBigIntegerExact();
        boolean fits = signed ? whole.bitLength() < Long.SIZE : whole.signum() >= 0 && whole.bitLength() <= Long.SIZE;
        if (!fits) throw new NumberFormatException(text);
        return whole.longValue();
    }
}
