package io.actd.protocol;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** Parses byte counts, and formats them as etcd's tools do, in decimal units. */
public final class ByteSizes {
    private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

    private static final Pattern SIZE = Pattern.compile("(?i)(\\d+(?:\\.\\d+)?) ?(?:([kmgt])(i)?)?b?");

    private ByteSizes() {}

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

    /** Returns the size with its unit, e.g. {@code 20 kB} or {@code 1.3 MB}. */
    public static String text(long bytes) {
        if (bytes < 10) return bytes + " B";
        int unit = (int) Math.floor(Math.log10((double) bytes) / 3);
        double value = Math.floor(bytes / Math.pow(1000, unit) * 10 + 0.5) / 10;
        // Rounds halves to the even number, as Go does.
        return value < 10
                ? String.format(Locale.ROOT, "%.1f %s", value, UNITS[unit])
                : (long) Math.rint(value) + " " + UNITS[unit];
    }
}
