package io.actd.persistence.state.quota;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.LiveSize;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.SizeListener;
import io.actd.persistence.operation.State;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaUsage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The quotas of prefixes, and how much of each is used. Only the limits are stored: the usage is counted from the key
 * index when a quota is loaded or created, and then follows the store's writes. Without quotas, the table does not
 * listen to the store at all. Modified by the writer thread; {@link #list} may be called from any thread.
 */
public final class QuotaTable implements SizeListener {

    static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

    /** Precedes the prefix in the key of a record, because a snapshot file cannot have an empty key. */
    private static final ByteString RECORD_KEY_START = ByteString.copyFromUtf8("q");

    /** A quota with its usage. */
    static final class Counter {
        final ByteString prefix;
        volatile Quota quota;
        volatile LiveSize used = LiveSize.ZERO;
        /** The nearest quota that contains this one. */
        volatile @Nullable Counter parent;

        private Counter(Quota quota) {
            this.prefix = quota.getPrefix();
            this.quota = quota;
        }
    }

    private final BufferedBackend backend;
    private final MvccStore store;
    private final NavigableMap<ByteString, Counter> counters = new ConcurrentSkipListMap<>(KEY_ORDER);
    /** The changes of the write in progress. */
    private final Map<Counter, LiveSize> uncommitted = new HashMap<>();

    private QuotaTable(BufferedBackend backend, MvccStore store) {
        this.backend = backend;
        this.store = store;
    }

    public static QuotaTable load(BufferedBackend backend, MvccStore store) {
        var table = new QuotaTable(backend, store);
        backend.forEach(Bucket.QUOTAS, (key, value) -> {
            var counter = new Counter(RecordCodec.parse(Quota.parser(), value, Bucket.QUOTAS));
            table.counters.put(counter.prefix, counter);
        });
        table.relink();
        for (var counter : table.counters.values()) {
            if (counter.parent != null) continue;
            store.forEachLiveSize(
                    KeyRange.ofPrefix(counter.prefix), (key, size) -> table.onChange(key, LiveSize.ZERO, size));
        }
        table.onCommit();
        return table;
    }

    public boolean isEmpty() {
        return counters.isEmpty();
    }

    /** Returns the quotas in the order of their prefixes. */
    public List<QuotaUsage> list() {
        return counters.values().stream().map(QuotaTable::toUsage).toList();
    }

    private static QuotaUsage toUsage(Counter counter) {
        var used = counter.used;
        return QuotaUsage.newBuilder()
                .setQuota(counter.quota)
                .setKeys(used.keys())
                .setLiveBytes(used.bytes())
                .build();
    }

    /** Begins the check of one write, which must not have changed the store yet. */
    public QuotaCheck newCheck() {
        return new QuotaCheck(this, store);
    }

    /** The number of quotas once this prefix has one. */
    int sizeWith(ByteString prefix) {
        return counters.size() + (counters.containsKey(prefix) ? 0 : 1);
    }

    void put(Quota quota) {
        backend.put(Bucket.QUOTAS, RECORD_KEY_START.concat(quota.getPrefix()).toByteArray(), quota.toByteArray());
        counters.computeIfAbsent(quota.getPrefix(), absent -> count(quota)).quota = quota;
        relink();
    }

    void remove(ByteString prefix) {
        if (counters.remove(prefix) != null)
            backend.delete(Bucket.QUOTAS, RECORD_KEY_START.concat(prefix).toByteArray());
        relink();
    }

    private Counter count(Quota quota) {
        var counter = new Counter(quota);
        var used = new LiveSize[] {LiveSize.ZERO};
        store.forEachLiveSize(KeyRange.ofPrefix(counter.prefix), (key, size) -> used[0] = used[0].plus(size));
        counter.used = used[0];
        return counter;
    }

    private void relink() {
        Counter previous = null;
        for (var counter : counters.values()) {
            counter.parent = enclosing(previous, counter.prefix);
            previous = counter;
        }
        store.setSizeListener(isEmpty() ? null : this);
    }

    /**
     * Returns the quota with the longest prefix of the key, or null if there is none. The last prefix at or before the
     * key starts with every prefix of the key, so it is enough to search its parents.
     */
    @Nullable
    Counter innermost(ByteString key) {
        var floor = counters.floorEntry(key);
        return floor == null ? null : enclosing(floor.getValue(), key);
    }

    private static @Nullable Counter enclosing(@Nullable Counter from, ByteString key) {
        var counter = from;
        while (counter != null && !key.startsWith(counter.prefix)) counter = counter.parent;
        return counter;
    }

    @Override
    public void onChange(ByteString key, LiveSize before, LiveSize after) {
        for (var counter = innermost(key); counter != null; counter = counter.parent) {
            uncommitted.merge(counter, after.minus(before), LiveSize::plus);
        }
    }

    @Override
    public void onCommit() {
        uncommitted.forEach((counter, change) -> counter.used = counter.used.plus(change));
        uncommitted.clear();
    }

    /** Returns the table of a state. */
    public static QuotaTable of(State state) {
        return state.table(QuotaTable.class);
    }
}
