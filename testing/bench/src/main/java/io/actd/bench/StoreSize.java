package io.actd.bench;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.Comparator;
import java.util.Locale;
import java.util.regex.Pattern;

/** The number of keys in a store, and the length of each value. */
record StoreSize(int keys, int valueBytes) implements Comparable<StoreSize> {
    private static final Pattern FORMAT = Pattern.compile("([1-9]\\d{3,8})x([1-9]\\d{0,5})");

    /** Reads a text such as {@code 1000000x2048}, which {@link #toString} writes. */
    static StoreSize parse(String text) {
        var matcher = FORMAT.matcher(text);
        checkArgument(matcher.matches(), "expected KEYSxBYTES, with at least 1000 keys and less than 1000000 bytes");
        return new StoreSize(Integer.parseInt(matcher.group(1)), Integer.parseInt(matcher.group(2)));
    }

    /** The length of all values. */
    long dataBytes() {
        return (long) keys * valueBytes;
    }

    /** A value for {@code --quota-backend-bytes} that leaves room for history and for etcd's partly filled pages. */
    String quotaFlag() {
        return "--quota-backend-bytes=" + (8_000_000_000L + 4 * dataBytes());
    }

    /** For example, "1 000 000 × 2 KiB". */
    String title() {
        return String.format(Locale.ROOT, "%,d", keys).replace(',', ' ') + " × " + valueTitle();
    }

    private String valueTitle() {
        return valueBytes % 1024 == 0 ? valueBytes / 1024 + " KiB" : valueBytes + " B";
    }

    @Override
    public int compareTo(StoreSize other) {
        return Comparator.comparingLong(StoreSize::dataBytes)
                .thenComparingInt(StoreSize::keys)
                .compare(this, other);
    }

    @Override
    public String toString() {
        return keys + "x" + valueBytes;
    }
}
