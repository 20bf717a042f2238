package io.actd.extensions.audit;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import java.util.List;

/** Selects the requests that touch keys under the configured prefixes. */
record KeyFilter(List<ByteString> prefixes) {
    private static final Scan ALL = new Scan(List.of());

    Scan begin() {
        return prefixes.isEmpty() ? ALL : new Scan(prefixes);
    }

    /** Collects the keys of one request and decides whether it is recorded. */
    static final class Scan {
        private final List<ByteString> prefixes;
        private boolean hasKeys;
        private boolean matched;

        private Scan(List<ByteString> prefixes) {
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
}
