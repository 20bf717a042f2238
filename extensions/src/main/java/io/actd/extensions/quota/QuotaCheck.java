package io.actd.extensions.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.QuotaDefaults;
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
 * Judges one write by its net effect on each quota, before it changes the store. A limit on keys or bytes rejects a
 * write only if the write increases that figure, and the result is above the limit.
 *
 * <p>The limit on replaced and deleted revisions has another rule: puts fail once it has been reached. A delete
 * therefore always succeeds, and so does any put after a compaction.
 *
 * <p>Either check a whole request, or report each changed key once with {@link #put} or {@link #delete} and then call
 * {@link #check()}. A check throws {@link RequestException} if the write may not proceed.
 */
final class QuotaCheck {
    private final QuotaTable quotas;
    private final MvccStore store;
    private final QuotaDefaults defaults;
    private final Map<PrefixCounter, LiveSize> growth = new LinkedHashMap<>();

    private @Nullable RequestException historyFailure;

    /** Begins the check of one write, which must not have changed the store yet. */
    QuotaCheck(QuotaTable quotas, MvccStore store, QuotaDefaults defaults) {
        this.quotas = quotas;
        this.store = store;
        this.defaults = defaults;
    }

    /** Reports that the key will have a value of this length. */
    void put(ByteString key, long valueBytes) {
        var counter = quotas.innermost(key);
        checkHistory(counter);
        change(counter, key, LiveSize.ofKey(key.size() + valueBytes));
    }

    private void checkHistory(@Nullable PrefixCounter counter) {
        if (counter == null || historyFailure != null) return;
        long limit = counter.historyLimitBytes(defaults);
        if (limit > 0 && counter.history.bytes() >= limit) {
            historyFailure = exceeded(counter.prefix, count(limit, "byte") + " of history, which a compaction frees");
        }
    }

    /** Reports that the key will not exist. */
    void delete(ByteString key) {
        change(quotas.innermost(key), key, LiveSize.ZERO);
    }

    private void change(@Nullable PrefixCounter innermost, ByteString key, LiveSize after) {
        if (innermost == null) return;
        var change = after.minus(LiveSize.of(store.index().historyOf(key)));
        for (var counter = innermost; counter != null; counter = counter.parent) {
            growth.merge(counter, change, LiveSize::plus);
        }
    }

    private @Nullable RequestException failure() {
        for (var entry : growth.entrySet()) {
            var quota = entry.getKey().quota;
            var used = entry.getKey().used;
            var change = entry.getValue();
            if (exceeds(used.keys(), change.keys(), quota.getMaxKeys())) {
                return exceeded(quota.getPrefix(), count(quota.getMaxKeys(), "key"));
            }
            if (exceeds(used.bytes(), change.bytes(), quota.getMaxBytes())) {
                return exceeded(quota.getPrefix(), count(quota.getMaxBytes(), "byte"));
            }
        }
        return historyFailure;
    }

    private static boolean exceeds(long used, long change, long limit) {
        return limit > 0 && change > 0 && used + change > limit;
    }

    /**
     * Returns the error for a write that exceeds a limit of this prefix. The error does not tell the usage, because the
     * caller may lack the permission to read it.
     */
    private static RequestException exceeded(ByteString prefix, String limit) {
        return new RequestException(
                EtcdError.QUOTA_EXCEEDED, "prefix \"" + TextFormat.escapeBytes(prefix) + "\" is limited to " + limit);
    }

    private static String count(long number, String unit) {
        return number + " " + unit + (number == 1 ? "" : "s");
    }

    /** Rejects the changes that were reported, if they exceed a quota. */
    void check() {
        var failure = failure();
        if (failure != null) throw failure;
    }

    /** Checks valid operations without nested txns, in the order in which they would run. */
    void check(List<RequestOp> ops) {
        var puts = new TreeMap<ByteString, Long>(QuotaTable.KEY_ORDER);
        var deletes = new ArrayList<KeyRange>();
        collect(ops, puts, deletes);
        puts.forEach(this::put);
        if (failure() == null) return; // deletes cannot make it fail, so their keys need not be visited
        deletes.sort(Comparator.comparing(KeyRange::key, QuotaTable.KEY_ORDER));
        // The ranges may overlap. In this order, each key up to the last visited one is already counted.
        var last = new ByteString[] {ByteString.EMPTY};
        for (var range : deletes) {
            boolean overlaps = QuotaTable.KEY_ORDER.compare(range.key(), last[0]) <= 0;
            if (overlaps && range.isSingle()) continue;
            LiveSize.forEach(store, overlaps ? range.after(last[0]) : range, (key, size) -> {
                last[0] = key;
                if (!puts.containsKey(key)) delete(key);
            });
        }
        check();
    }

    /** Collects the deleted ranges, and the value lengths of the keys whose last change is a put. */
    private void collect(List<RequestOp> ops, NavigableMap<ByteString, Long> puts, List<KeyRange> deletes) {
        for (RequestOp op : ops) {
            if (op.hasRequestPut()) {
                var put = op.getRequestPut();
                if (put.getIgnoreValue()) {
                    puts.computeIfAbsent(
                            put.getKey(), key -> (long) store.index().liveBytes(key) - key.size());
                } else {
                    puts.put(put.getKey(), (long) put.getValue().size());
                }
            } else if (op.hasRequestDeleteRange()) {
                var range = KeyRange.of(
                        op.getRequestDeleteRange().getKey(),
                        op.getRequestDeleteRange().getRangeEnd());
                deletes.add(range);
                var keys = puts.tailMap(range.key()).keySet().iterator();
                while (keys.hasNext()) {
                    var key = keys.next();
                    if (!range.contains(key)) break;
                    checkHistory(quotas.innermost(key)); // the put is stored nevertheless
                    keys.remove();
                }
            }
        }
    }
}
