package io.actd.extensions.audit;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import java.util.List;

/** Sees the keys of one request, and selects it if one of them is under the configured prefixes. */
final class KeyFilter {
    private final List<ByteString> prefixes;
    private boolean hasKeys;
    private boolean matched;

    KeyFilter(List<ByteString> prefixes) {
        this.prefixes = prefixes;
    }

    boolean needsKeys() {
        return !prefixes.isEmpty() && !matched;
    }

    void addKey(ByteString key, ByteString rangeEnd) {
        hasKeys = true;
        var range = KeyRange.of(key, rangeEnd);
        matched = prefixes.stream().anyMatch(prefix -> key.startsWith(prefix) || range.contains(prefix));
    }

    boolean isSelected() {
        return matched || !hasKeys;
    }
}
