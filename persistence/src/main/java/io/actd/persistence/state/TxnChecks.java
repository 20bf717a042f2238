package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Validates the operations on a txn's path against the state before it, so that a txn cannot fail once it has started
 * to run (spec TX-8).
 */
final class TxnChecks {
    private final TxnReadView before;
    private final LeaseTable leases;
    private final long compactedRevision;
    private boolean hasIgnoreFlags;

    TxnChecks(TxnReadView before, LeaseTable leases, long compactedRevision) {
        this.before = before;
        this.leases = leases;
        this.compactedRevision = compactedRevision;
    }

    @Nullable
    EtcdError check(TxnPath path) {
        var error = each(path, this::check);
        return error == null && hasIgnoreFlags ? each(path, new IgnoreFlagCheck()) : error;
    }

    /** Depth first, in list order: the order in which the operations would run (spec TX-10). */
    private static @Nullable EtcdError each(TxnPath path, Function<RequestOp, @Nullable EtcdError> check) {
        int nested = 0;
        for (RequestOp op : path.ops()) {
            var error = op.hasRequestTxn() ? each(path.nested().get(nested++), check) : check.apply(op);
            if (error != null) return error;
        }
        return null;
    }

    private @Nullable EtcdError check(RequestOp op) {
        if (op.hasRequestPut()) return check(op.getRequestPut());
        return op.hasRequestRange() ? check(op.getRequestRange()) : null;
    }

    private @Nullable EtcdError check(PutRequest put) {
        if (put.getLease() != 0 && !leases.exists(put.getLease())) return EtcdError.LEASE_NOT_FOUND;
        if (!put.getIgnoreValue() && !put.getIgnoreLease()) return null;
        hasIgnoreFlags = true;
        return before.get(put.getKey()) == null ? EtcdError.KEY_NOT_FOUND : null;
    }

    private @Nullable EtcdError check(RangeRequest range) {
        long revision = range.getRevision();
        if (revision == 0) return null;
        if (revision > before.revision()) return EtcdError.FUTURE_REVISION; // spec TX-9
        return revision < compactedRevision ? EtcdError.COMPACTED : null;
    }

    /**
     * Rejects a put with ignore_value or ignore_lease whose key an earlier operation of the same txn deletes. Request
     * validation catches most of these; the rest would have no previous key-value (spec TX-5).
     */
    private static final class IgnoreFlagCheck implements Function<RequestOp, @Nullable EtcdError> {
        private final List<KeyRange> deleted = new ArrayList<>();
        private final Set<ByteString> putSince = new HashSet<>();

        @Override
        public @Nullable EtcdError apply(RequestOp op) {
            if (op.hasRequestDeleteRange()) {
                var delete = op.getRequestDeleteRange();
                var range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
                deleted.add(range);
                putSince.removeIf(range::contains);
            } else if (op.hasRequestPut()) {
                var put = op.getRequestPut();
                boolean keeps = put.getIgnoreValue() || put.getIgnoreLease();
                if (putSince.add(put.getKey()) && keeps && isDeleted(put.getKey())) return EtcdError.KEY_NOT_FOUND;
            }
            return null;
        }

        private boolean isDeleted(ByteString key) {
            for (KeyRange range : deleted) {
                if (range.contains(key)) return true;
            }
            return false;
        }
    }
}
