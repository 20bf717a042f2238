package io.actd.extensions.quota;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.protocol.Feature;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.QuotaDefaults;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaUsage;
import io.actd.protocol.extension.RoleQuota;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.State;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The quotas of prefixes and roles, and how much of each prefix is used.
 *
 * <p>Only the limits are stored. The usage is counted from the key index when a quota is loaded or created, and then
 * follows the writes of the store. Without a quota of a prefix, the table does not listen to the store at all.
 *
 * <p>The history of a prefix consists of its replaced and deleted revisions. It is counted again at each compaction.
 */
public final class QuotaTable implements Table, WriteListener {

    static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

    /** Precedes the prefix in the key of a record, because a snapshot file cannot have an empty key. */
    private static final ByteString RECORD_KEY_START = ByteString.copyFromUtf8("q");

    /** Precedes the name of a role. */
    private static final String ROLE_KEY_START = "R";

    private static final int MAX_CACHED_USERS = 10_000;

    private record CachedUser(long authRevision, @Nullable Tenant tenant) {}

    private final BufferedBackend backend;
    private final MvccStore store;
    private final Capacity capacity;
    private final ClusterTable cluster;

    /** Tells the usage reports which revisions are recent. It is not replicated. */
    final RecentWrites recentWrites;

    private final NavigableMap<String, RoleQuota> roles = new ConcurrentSkipListMap<>();
    private final NavigableMap<ByteString, PrefixCounter> counters = new ConcurrentSkipListMap<>(KEY_ORDER);
    /** The changes of the write in progress. */
    private final Map<PrefixCounter, LiveSize> uncommitted = new HashMap<>();

    private volatile List<ByteString> prefixes = List.of();
    /** The number of quotas of both kinds. */
    private volatile int size;
    /**
     * Replaced after each change of a quota, so that no entry stays that another thread has computed during the change.
     */
    private volatile Map<AuthInfo, CachedUser> users = new ConcurrentHashMap<>();

    private QuotaTable(StateExtension.Source source) {
        this.backend = source.backend();
        this.store = source.state().store();
        this.cluster = ClusterTable.of(source.state());
        this.capacity = new Capacity(
                source.options().quotaBytes(), source.environment().memory().of(MemoryBudgets.Budget.STATE));
        this.recentWrites = new RecentWrites(source.environment().clock(), store.revision());
    }

    static QuotaTable load(StateExtension.Source source) {
        var table = new QuotaTable(source);
        source.backend().forEach(QuotaExtension.BUCKET, (key, value) -> {
            if (key[0] == ROLE_KEY_START.charAt(0)) {
                var quota = RecordCodec.parse(RoleQuota.parser(), value, QuotaExtension.BUCKET);
                table.roles.put(quota.getRole(), quota);
                return;
            }
            var counter = new PrefixCounter(RecordCodec.parse(Quota.parser(), value, QuotaExtension.BUCKET));
            table.counters.put(counter.prefix, counter);
        });
        table.relink();
        for (var counter : table.counters.values()) {
            if (counter.parent != null) continue;
            LiveSize.forEach(
                    table.store,
                    KeyRange.ofPrefix(counter.prefix),
                    (key, size) -> table.grow(table.innermost(key), size));
        }
        table.onCommit();
        table.countHistory(counter -> true);
        return table;
    }

    /** Returns whether there is no quota of either kind. */
    public boolean isEmpty() {
        return size == 0;
    }

    /** Returns whether a command can be that of a tenant. The commands in a log that etcd has written never are. */
    boolean hasTenants() {
        return size > 0 && cluster.allows(Feature.TENANT_QUOTAS);
    }

    /** Returns whether any role has a quota. */
    boolean hasRoles() {
        return !roles.isEmpty();
    }

    /** Returns the prefixes that have a quota, in ascending order. */
    public List<ByteString> prefixes() {
        return prefixes;
    }

    /**
     * Returns the defaults for a command that this member proposes now; null if none apply. A command must not call
     * this.
     */
    public @Nullable QuotaDefaults defaults() {
        int quotas = size;
        return quotas > 0 && cluster.allows(Feature.TENANT_QUOTAS) ? capacity.defaults(store, quotas) : null;
    }

    /** Returns the user as a tenant, or null if the user is none or authentication is disabled. */
    @Nullable
    Tenant tenant(AuthInfo caller, AuthState auth) {
        if (!auth.enabled()) return null;
        var user = caller.at(0); // two tokens of an outside issuer may give the same user different roles
        var cache = users;
        var cached = cache.get(user);
        if (cached != null && cached.authRevision() == auth.revision()) return cached.tenant();
        var tenant = Tenant.of(user, auth, this);
        if (cache.size() >= MAX_CACHED_USERS) cache.clear();
        if (auth.user(user) != null) cache.put(user, new CachedUser(auth.revision(), tenant));
        return tenant;
    }

    /** Returns the quotas in the order of their prefixes, with the limits that follow from these defaults, if any. */
    public List<QuotaUsage> list(@Nullable QuotaDefaults defaults) {
        var applied = Objects.requireNonNullElse(defaults, QuotaDefaults.getDefaultInstance());
        return counters.values().stream()
                .map(counter -> counter.toUsage(applied))
                .toList();
    }

    /** Returns the quotas of roles in the order of their names. */
    public List<RoleQuota> roles() {
        return List.copyOf(roles.values());
    }

    @Nullable
    RoleQuota role(String name) {
        return roles.get(name);
    }

    /** Returns the number of quotas once this prefix has one. */
    int sizeWith(ByteString prefix) {
        return size + (counters.containsKey(prefix) ? 0 : 1);
    }

    int sizeWithRole(String name) {
        return size + (roles.containsKey(name) ? 0 : 1);
    }

    void put(RoleQuota quota) {
        backend.put(QuotaExtension.BUCKET, RecordCodec.utf8(ROLE_KEY_START + quota.getRole()), quota.toByteArray());
        roles.put(quota.getRole(), quota);
        relink();
    }

    void removeRole(String name) {
        if (roles.remove(name) != null) backend.delete(QuotaExtension.BUCKET, RecordCodec.utf8(ROLE_KEY_START + name));
        relink();
    }

    void put(Quota quota) {
        backend.put(
                QuotaExtension.BUCKET,
                RECORD_KEY_START.concat(quota.getPrefix()).toByteArray(),
                quota.toByteArray());
        boolean created = !counters.containsKey(quota.getPrefix());
        var counter = counters.computeIfAbsent(quota.getPrefix(), absent -> count(quota));
        counter.quota = quota;
        relink();
        if (!created) return;
        countHistory(counter::equals);
        var parent = counter.parent;
        if (parent != null) parent.addHistory(HistorySize.ZERO.minus(counter.history));
    }

    void remove(ByteString prefix) {
        var counter = counters.remove(prefix);
        if (counter == null) return;
        var parent = counter.parent;
        if (parent != null) parent.addHistory(counter.history);
        backend.delete(QuotaExtension.BUCKET, RECORD_KEY_START.concat(prefix).toByteArray());
        relink();
    }

    private PrefixCounter count(Quota quota) {
        var counter = new PrefixCounter(quota);
        var used = new LiveSize[] {LiveSize.ZERO};
        LiveSize.forEach(store, KeyRange.ofPrefix(counter.prefix), (key, size) -> used[0] = used[0].plus(size));
        counter.used = used[0];
        return counter;
    }

    /** Counts the history of the selected quotas, and visits no key twice. */
    private void countHistory(Predicate<PrefixCounter> selected) {
        var stale = counters.values().stream().filter(selected).toList();
        var sizes = new HashMap<@Nullable PrefixCounter, HistorySize>();
        ByteString scanned = null;
        for (var counter : stale) {
            if (scanned != null && counter.prefix.startsWith(scanned)) continue;
            scanned = counter.prefix;
            HistorySize.forEach(
                    store,
                    KeyRange.ofPrefix(scanned),
                    (key, history) -> sizes.merge(innermost(key), history, HistorySize::plus));
        }
        for (var counter : stale) counter.history = sizes.getOrDefault(counter, HistorySize.ZERO);
    }

    private void relink() {
        PrefixCounter previous = null;
        for (var counter : counters.values()) {
            counter.parent = enclosing(previous, counter.prefix);
            previous = counter;
        }
        if (counters.isEmpty()) store.removeListener(this);
        else store.addListener(this);
        prefixes = List.copyOf(counters.keySet());
        size = counters.size() + roles.size();
        users = new ConcurrentHashMap<>();
        // Deleted records reduce the free space, and with it the default limits of tenants.
        store.space()
                .setMaxWastedBytes(
                        size == 0 || capacity.quotaBytes() <= 0 ? Long.MAX_VALUE : capacity.quotaBytes() / 8);
    }

    /**
     * Returns the quota with the longest prefix of the key, or null if there is none. The last prefix at or before the
     * key starts with every prefix of the key, so it is enough to search its parents.
     */
    @Nullable
    PrefixCounter innermost(ByteString key) {
        var floor = counters.floorEntry(key);
        return floor == null ? null : enclosing(floor.getValue(), key);
    }

    /** Returns the quota with the longest prefix of all keys in the range, or null if there is none. */
    @Nullable
    PrefixCounter innermost(KeyRange range) {
        var counter = innermost(range.key());
        while (counter != null && !counter.containsEndOf(range)) counter = counter.parent;
        return counter;
    }

    private static @Nullable PrefixCounter enclosing(@Nullable PrefixCounter from, ByteString key) {
        var counter = from;
        while (counter != null && !key.startsWith(counter.prefix)) counter = counter.parent;
        return counter;
    }

    @Override
    public void onPut(ByteString key, int valueBytes) {
        onChange(key, LiveSize.ofKey((long) key.size() + valueBytes), HistorySize.ZERO);
    }

    @Override
    public void onDelete(ByteString key, long revision, boolean leaseEnded) {
        onChange(key, LiveSize.ZERO, HistorySize.ofTombstone(key.size()));
    }

    /**
     * Updates the usage of the quotas that contain a changed key. The current key-value, if there is one, moves from
     * the live size to the history.
     */
    private void onChange(ByteString key, LiveSize after, HistorySize tombstone) {
        var counter = innermost(key);
        if (counter == null) return;
        var before = store.index().historyOf(key);
        counter.addHistory(HistorySize.ofLive(before).plus(tombstone));
        grow(counter, after.minus(LiveSize.of(before)));
    }

    private void grow(@Nullable PrefixCounter innermost, LiveSize change) {
        for (var counter = innermost; counter != null; counter = counter.parent) {
            uncommitted.merge(counter, change, LiveSize::plus);
        }
    }

    @Override
    public void onCommit() {
        uncommitted.forEach((counter, change) -> counter.used = counter.used.plus(change));
        uncommitted.clear();
    }

    @Override
    public void onCompacted(long revision) {
        countHistory(counter -> counter.history.bytes() > 0);
    }

    @Override
    public boolean scansOnCompaction() {
        return true;
    }

    @Override
    public void onApplied(State state, InternalRaftRequest entry) {
        recentWrites.advanceTo(store.revision());
    }

    public static QuotaTable of(State state) {
        return state.table(QuotaTable.class);
    }
}
