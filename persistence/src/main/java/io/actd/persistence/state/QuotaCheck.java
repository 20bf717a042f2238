package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.LiveSize;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.state.QuotaTable.Counter;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Judges one write by its net effect on each quota, before it changes the store. A limit rejects a write only if the
 * write increases the figure that it limits, and the result is above the limit. Writer thread only.
 *
 * <p>Either check a whole request, or report each changed key once with {@link #put} or {@link #delete} and then call
 * {@link #failure}. The methods that return a result return null if the write may proceed.
 */
final class QuotaCheck {
    private final QuotaTable quotas;
    private final MvccStore store;
    private final Map<Counter, LiveSize> growth = new LinkedHashMap<>();

    QuotaCheck(QuotaTable quotas, MvccStore store) {
        this.quotas = quotas;
        this.store = store;
    }

    /** The key will have a value of this length. */
    void put(ByteString key, long valueBytes) {
        change(key, LiveSize.ofKey(key.size() + valueBytes));
    }

    /** The key will not exist. */
    void delete(ByteString key) {
        change(key, LiveSize.ZERO);
    }

    private void change(ByteString key, LiveSize after) {
        var counter = quotas.innermost(key);
        if (counter == null) return;
        var change = after.minus(store.liveSize(key));
        for (; counter != null; counter = counter.parent) growth.merge(counter, change, LiveSize::plus);
    }

    @Nullable
    CommandResult failure() {
        for (var entry : growth.entrySet()) {
            var quota = entry.getKey().quota;
            var used = entry.getKey().used;
            var change = entry.getValue();
            if (exceeds(used.keys(), change.keys(), quota.getMaxKeys()))
                return exceeded(quota.getPrefix(), quota.getMaxKeys(), "key");
            if (exceeds(used.bytes(), change.bytes(), quota.getMaxBytes()))
                return exceeded(quota.getPrefix(), quota.getMaxBytes(), "byte");
        }
        return null;
    }

    private static boolean exceeds(long used, long change, long limit) {
        return limit > 0 && change > 0 && used + change > limit;
    }

    /** Does not tell the usage, because the caller may lack the permission to read it. */
    private static CommandResult exceeded(ByteString prefix, long limit, String unit) {
        return CommandResult.failure(
                EtcdError.QUOTA_EXCEEDED,
                "prefix \"" + TextFormat.escapeBytes(prefix) + "\" is limited to " + limit + " " + unit
                        + (limit == 1 ? "" : "s"));
    }

    @Nullable
    CommandResult check(PutRequest put) {
        if (!put.getIgnoreValue()) put(put.getKey(), put.getValue().size());
        return failure();
    }

    /** Checks a path that has passed its {@link TxnChecks}. */
    @Nullable
    CommandResult check(TxnPath path) {
        var puts = new TreeMap<ByteString, Long>(QuotaTable.KEY_ORDER);
        var deletes = new ArrayList<KeyRange>();
        collect(path, puts, deletes);
        puts.forEach(this::put);
        if (failure() == null) return null; // deletes cannot make it fail, so their keys need not be visited
        deletes.sort(Comparator.comparing(KeyRange::key, QuotaTable.KEY_ORDER));
        // The ranges may overlap. In this order, each key up to the last visited one is already counted.
        var last = new ByteString[] {ByteString.EMPTY};
        for (var range : deletes) {
            boolean overlaps = QuotaTable.KEY_ORDER.compare(range.key(), last[0]) <= 0;
            if (overlaps && range.isSingle()) continue;
            store.forEachLiveSize(overlaps ? range.after(last[0]) : range, (key, size) -> {
                last[0] = key;
                if (!puts.containsKey(key)) delete(key);
            });
        }
        return failure();
    }

    /** Collects the deleted ranges, and the value lengths of the keys whose last change is a put. */
    private void collect(TxnPath path, NavigableMap<ByteString, Long> puts, List<KeyRange> deletes) {
        int nested = 0;
        for (RequestOp op : path.ops()) {
            if (op.hasRequestTxn()) {
                collect(path.nested().get(nested++), puts, deletes);
            } else if (op.hasRequestPut()) {
                var put = op.getRequestPut();
                if (put.getIgnoreValue())
                    puts.computeIfAbsent(
                            put.getKey(), key -> store.liveSize(key).bytes() - key.size());
                else puts.put(put.getKey(), (long) put.getValue().size());
            } else if (op.hasRequestDeleteRange()) {
                var range = KeyRange.of(
                        op.getRequestDeleteRange().getKey(),
                        op.getRequestDeleteRange().getRangeEnd());
                deletes.add(range);
                var keys = puts.tailMap(range.key()).keySet().iterator();
                while (keys.hasNext() && range.contains(keys.next())) keys.remove();
            }
        }
    }
}
