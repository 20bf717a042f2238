package io.actd.extensions.api;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** A set of key prefixes. Immutable. */
public final class Prefixes {
    /**
     * No element is a prefix of another, so only the greatest one that is not above a key can be a prefix of that key.
     */
    private final NavigableSet<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);

    /** Creates the set. The prefixes may overlap. */
    public Prefixes(List<ByteString> prefixes) {
        prefixes.stream()
                .map(ByteString::toByteArray)
                .sorted(Arrays::compareUnsigned)
                .forEachOrdered(prefix -> {
                    if (!matches(prefix)) sorted.add(prefix);
                });
    }

    /** Returns whether a key starts with one of the prefixes. */
    public boolean matches(byte[] key) {
        var prefix = sorted.floor(key);
        return prefix != null
                && prefix.length <= key.length
                && Arrays.equals(prefix, 0, prefix.length, key, 0, prefix.length);
    }

    /** Returns the prefixes in ascending order, without those that start with another one. */
    public List<ByteString> disjoint() {
        return sorted.stream().map(ByteString::copyFrom).toList();
    }
}
