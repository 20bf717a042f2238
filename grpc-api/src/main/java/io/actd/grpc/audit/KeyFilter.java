package io.actd.grpc.audit;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import java.util.List;

/** Selects the requests that touch keys under the configured prefixes. */
final class KeyFilter {
    private static final Scan ALL = new Scan(List.of());

    private final List<ByteString> prefixes;

    KeyFilter(List<ByteString> prefixes) {
        this.prefixes = prefixes;
    }

    Scan begin() {
        return prefixes.isEmpty() ? ALL : new Scan(prefixes);
    }

    /** Collects the keys of one request and decides whether it is recorded. */
    static final class Scan {
        private final List<ByteString> prefixes;
        private boolean any;
        private boolean matched;

        private Scan(List<ByteString> prefixes) {
            this.prefixes = prefixes;
        }

        boolean wanted() {
            return !prefixes.isEmpty() && !matched;
        }

        void saw(ByteString key, ByteString rangeEnd) {
            any = true;
            var range = KeyRange.of(key, rangeEnd);
            matched = prefixes.stream().anyMatch(prefix -> key.startsWith(prefix) || range.contains(prefix));
        }

        boolean passes() {
            return matched || !any;
        }
    }
}
