package io.actd.extensions.api.tool;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** Parses the sizes in flags. */
public final class SizeParser {
    private static final Pattern SIZE = Pattern.compile("(?i)(\\d+(?:\\.\\d+)?) ?(?:([kmgt])(i)?)?b?");

    private SizeParser() {}

    /**
     * Parses a size such as {@code 5000}, {@code 1.5MB} or {@code 1GiB}. Returns empty if it is invalid or too large.
     */
    public static OptionalLong parse(String text) {
        var size = SIZE.matcher(text);
        if (!size.matches()) return OptionalLong.empty();
        int power = size.group(2) == null ? 0 : 1 + "kmgt".indexOf(size.group(2).toLowerCase(Locale.ROOT));
        var unit = BigDecimal.valueOf(size.group(3) == null ? 1000 : 1024).pow(power);
        var bytes = new BigDecimal(size.group(1)).multiply(unit).toBigInteger();
        return bytes.bitLength() < Long.SIZE ? OptionalLong.of(bytes.longValue()) : OptionalLong.empty();
    }
}
