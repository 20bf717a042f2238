package io.actd.persistence.mvcc.index;

import com.google.protobuf.ByteString;
import io.actd.protocol.ExtensionApi;

/**
 * A key range as in requests (spec store.md). An empty {@code end} selects the single key, the single byte 0 selects
 * everything from {@code key} on, and any other value selects [key, end).
 */
@ExtensionApi
public record KeyRange(ByteString key, ByteString end) {
    private static final ByteString OPEN_END = ByteString.copyFrom(new byte[] {0});

    /** Returns the range of a request's {@code key} and {@code range_end}. */
    public static KeyRange of(ByteString key, ByteString end) {
        return new KeyRange(key, end);
    }

    /** Returns the range of all keys that start with a prefix, which may be empty (spec K-2). */
    public static KeyRange ofPrefix(ByteString prefix) {
        int length = prefix.size();
        while (length > 0 && prefix.byteAt(length - 1) == -1) length--;
        if (length == 0) return new KeyRange(prefix.isEmpty() ? OPEN_END : prefix, OPEN_END);
        var end = prefix.substring(0, length).toByteArray();
        end[length - 1]++;
        return new KeyRange(prefix, ByteString.copyFrom(end));
    }

    /** Returns true if the range selects only {@code key}. */
    public boolean isSingle() {
        return end.isEmpty();
    }

    /** Returns true if the range has no upper bound. */
    public boolean isOpen() {
        return end.equals(OPEN_END);
    }

    /** Returns the part of this range above one of its keys. Not valid for a single-key range. */
    public KeyRange after(ByteString boundary) {
        return new KeyRange(boundary.concat(OPEN_END), end);
    }

    /** Returns the part of this range below one of its keys, which must not be the start of the range. */
    public KeyRange before(ByteString boundary) {
        return new KeyRange(key, boundary);
    }

    /** Returns whether a key is in the range, comparing unsigned bytes. */
    public boolean contains(ByteString candidate) {
        if (isSingle()) return key.equals(candidate);
        var order = ByteString.unsignedLexicographicalComparator();
        return order.compare(key, candidate) <= 0 && (isOpen() || order.compare(candidate, end) < 0);
    }
}
