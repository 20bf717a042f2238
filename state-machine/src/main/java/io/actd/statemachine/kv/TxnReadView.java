package io.actd.statemachine.kv;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.protocol.mvcc.KeyValue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The key space before a txn, against which its compares and checks run. Off the writer thread, a compaction may pass
 * its revision. The results are then invalid, and the caller must retry.
 */
final class TxnReadView {
    private static final long PAGE_BYTES = 128 << 10;

    private final MvccStore store;
    /** Store revision before the txn (spec R-8). */
    final long revision;

    private int reads;

    TxnReadView(MvccStore store) {
        this.store = store;
        this.revision = store.revision();
    }

    /** The number of keys and ranges read so far. */
    int reads() {
        return reads;
    }

    /** The key-value, null if absent. */
    @Nullable
    KeyValue get(ByteString key) {
        reads++;
        return store.getAt(key, revision);
    }

    /** The mod revision of a key, 0 if it is absent. Unlike {@link #get}, it never reads the disk. */
    long modRevision(ByteString key) {
        reads++;
        return store.index().modRevisionAt(key, revision);
    }

    /** Whether all key-values of the range match; {@code ifEmpty} if there are none. Holds one page at a time. */
    boolean allMatch(KeyRange range, Predicate<KeyValue> test, boolean ifEmpty) {
        reads++;
        try (var txn = store.reader().read(revision)) {
            var pages = txn.range(range, ReadRevision.of(revision), false);
            var page = pages.next(PAGE_BYTES);
            if (page.isEmpty()) return ifEmpty;
            for (; !page.isEmpty(); page = pages.next(PAGE_BYTES)) {
                if (!page.stream().allMatch(test)) return false;
            }
            return true;
        }
    }
}
