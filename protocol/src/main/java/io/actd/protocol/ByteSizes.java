package io.actd.protocol;

import java.util.Locale;

/** Formats byte counts as etcd's tools do, in decimal units. */
public final class ByteSizes {
    private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

    private ByteSizes() {}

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
