package io.actd.client;

import io.actd.client.internal.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/**
 * A thread-safe client for actd or etcd. Calls block, which suits virtual threads; {@link #async} offers the same calls
 * as stages.
 *
 * <pre>{@code
 * try (Store store = Store.connect("http://10.0.0.1:2379,http://10.0.0.2:2379")) {
 *     store.put("config/limit", "50");
 *     long limit = store.get("config/limit").map(KeyValue::asLong).orElse(10L);
 * }
 * }</pre>
 *
 * <p>Every call returns within its timeout (5 s by default). Until then, a failed read is retried at the next endpoint.
 * So is a write, which carries a request ID, so that actd applies it only once. etcd has no request IDs: there, a write
 * whose response is lost fails with {@link OutcomeUnknownException}. A request that the store rejects fails with a
 * {@link StoreException} that carries etcd's error text.
 */
public final class Store implements AutoCloseable {
    private final Settings settings;
    private final Endpoints endpoints;
    private final ScheduledExecutorService timer;
    private final ActiveCalls calls;
    private final StoreCalls rpc;
    private final WatchMultiplexer watches;
    private final AsyncStore async;
    private volatile boolean closed;

    private Store(Settings settings) {
        this.settings = settings;
        var tokenFile = AuthToken.open(settings.tokenFile()); // first, because a failure must leave nothing open
        this.endpoints = new Endpoints(settings);
        var scheduled = new ScheduledThreadPoolExecutor(1, Threads.daemons("actd-client-timer"));
        scheduled.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.timer = scheduled;
        this.calls = new ActiveCalls(settings, tokenFile, endpoints, timer);
        this.rpc = new StoreCalls(calls);
        this.watches = new WatchMultiplexer(calls, rpc, timer);
        this.async = new AsyncStore(settings, rpc, watches, timer);
    }

    /**
     * Connects to the members at these URLs, separated by commas. Returns at once: only the first call shows whether a
     * member can be reached.
     *
     * @throws IllegalArgumentException if one of them is not a URL
     */
    public static Store connect(String endpoints) {
        return connect(Settings.of(endpoints));
    }

    /**
     * Connects with credentials, certificates or other timeouts.
     *
     * @throws IllegalArgumentException if a certificate or the token file cannot be read
     */
    public static Store connect(Settings settings) {
        return new Store(settings);
    }

    /**
     * Replaces the endpoints. Calls, watches and sessions at a removed endpoint continue at another, as after a lost
     * connection. {@link #settings} keeps the initial endpoints.
     *
     * @param urls as for {@link Settings#of}
     * @throws IllegalArgumentException if there is none, or one is not a URL
     */
    public void setEndpoints(String... urls) {
        var parsed = Settings.of(urls);
        var tls = settings.tls();
        endpoints.set((tls == null ? parsed : parsed.withTls(tls)).endpoints());
    }

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    private static StoreException toStoreException(Throwable failure) {
        var cause = unwrap(failure);
        if (!(cause instanceof StoreException known)) {
            return (StoreException) new StoreException(String.valueOf(cause), "INTERNAL").initCause(cause);
        }
        // The exception was created on a network thread; its stack trace should show the caller.
        known.fillInStackTrace();
        return known;
    }

    static <R> R await(Future<R> call) {
        try {
            return call.get();
        } catch (ExecutionException e) {
            throw toStoreException(e.getCause() == null ? e : e.getCause());
        } catch (InterruptedException e) {
            call.cancel(true);
            Thread.currentThread().interrupt();
            throw new StoreException(
                    "interrupted while waiting for the store; a write may have been applied", "CANCELLED");
        }
    }

    /** The same calls without blocking. */
    public AsyncStore async() {
        return async;
    }

    ActiveCalls calls() {
        return calls;
    }

    /** The settings of this client. */
    public Settings settings() {
        return settings;
    }

    /** Reads a key. */
    public Optional<KeyValue> get(String key) {
        return get(Op.get(key)).first();
    }

    /**
     * Reads a key or a range, e.g. {@code Op.get(prefix("config/")).limit(10)}.
     *
     * @throws CompactedException if the requested revision has been compacted
     */
    public Result.GetResult get(Op.Get get) {
        return await(rpc.get(get));
    }

    /** Reads a whole range at one revision, in pages, so that no response is too large. */
    public Result.GetResult getAll(Keys keys) {
        return await(rpc.getAll(keys));
    }

    /** Writes a value and returns the revision of the write. */
    public long put(String key, String value) {
        return put(Op.put(key, value)).revision();
    }

    /** Writes a value. */
    public Result.PutResult put(Op.Put put) {
        return await(rpc.put(put));
    }

    /** Deletes a key and returns whether it existed. */
    public boolean delete(String key) {
        return delete(Op.delete(key)).count() > 0;
    }

    /** Deletes a key or a range. */
    public Result.DeleteResult delete(Op.Delete delete) {
        return await(rpc.delete(delete));
    }

    /**
     * Begins a transaction:
     *
     * <pre>{@code
     * boolean taken = store.when(key("stock/7").hasModRevision(seen))
     *         .then(put("stock/7", "11"), put("log/918", "sold"))
     *         .otherwise(get("stock/7"))
     *         .commit().succeeded();
     * }</pre>
     */
    public Transaction<Result.TxnResult> when(Condition... conditions) {
        return Transaction.when(
                List.of(conditions),
                settings.timeout(),
                (txn, idempotent, timeout, maxBytes) -> await(rpc.commit(txn, idempotent, timeout, maxBytes)));
    }

    /** Compacts the store: revisions before {@code revision} can no longer be read. */
    public void compact(long revision) {
        await(rpc.compact(revision));
    }

    /**
     * Returns the revision that was current at a time, for {@link Op.Get#at}, {@link #changes} or {@link #undo}. Only
     * actd.
     *
     * @throws CompactedException if that revision has been compacted
     * @throws StoreException with status {@code OUT_OF_RANGE} if the cluster did not record times yet
     * @throws InexactTimeException if several revisions may have been current then. {@link #revisionAt(Instant, Keys)}
     *     fails less often
     */
    public long revisionAt(Instant time) {
        return await(rpc.timeTravel.revisionAt(time, null));
    }

    /**
     * Like {@link #revisionAt(Instant)}, but returns a revision at which only these keys must be as they were at that
     * time. It needs the permission to read them.
     *
     * @throws InexactTimeException if the cluster cannot tell whether a change to one of them came before that time
     */
    public long revisionAt(Instant time, Keys keys) {
        return await(rpc.timeTravel.revisionAt(time, keys));
    }

    /**
     * Reads all puts and deletes of these keys between two revisions, oldest first. Only actd.
     *
     * @param afterRevision exclusive; 0 for the revision of the last compaction
     * @param toRevision inclusive; 0 for the current revision
     * @throws CompactedException if some of the changes have been compacted
     */
    public List<TimedChange> changes(Keys keys, long afterRevision, long toRevision) {
        return await(rpc.timeTravel.changes(keys, afterRevision, toRevision));
    }

    /**
     * Reports what {@link #undo} would change now. Only actd.
     *
     * @throws CompactedException if the revision has been compacted
     */
    public UndoResult previewUndo(Keys keys, long toRevision) {
        return await(rpc.timeTravel.previewUndo(keys, toRevision));
    }

    /**
     * Previews an undo of any size, as steps to pass to {@link #undo} one by one. There is a single step if one atomic
     * write suffices, and none if nothing has changed. The plan is one call, which reads all changed keys within the
     * timeout of this store. Steps that add keys come last, so that the others make room within a quota. After a
     * failure, plan again to continue. Only actd.
     *
     * @throws CompactedException if the revision has been compacted
     */
    public List<UndoStep> planUndo(Keys keys, long toRevision) {
        return await(rpc.timeTravel.planUndo(keys, toRevision));
    }

    /**
     * Atomically restores these keys to their values at a revision, and deletes those that did not exist then. Only
     * actd.
     *
     * @param unchangedSince the revision of the {@link #previewUndo preview}
     * @throws CompactedException if the revision has been compacted
     * @throws StoreException with status {@code ABORTED} if one of the keys was put or deleted after
     *     {@code unchangedSince}
     */
    public UndoResult undo(Keys keys, long toRevision, long unchangedSince) {
        return await(rpc.timeTravel.undo(keys, toRevision, unchangedSince));
    }

    /** Opens a session with a TTL of ten seconds. */
    public Session session() {
        return session(Session.DEFAULT_TTL);
    }

    /**
     * Opens a session: a lease that this client keeps alive. If the process dies or is disconnected, the lease expires
     * after its TTL.
     *
     * @param ttl the TTL, in whole seconds; the store may grant more
     */
    public Session session(Duration ttl) {
        return await(Session.open(rpc, timer, ttl));
    }

    /**
     * Grants a lease that the client does not keep alive, and returns its ID. Keys written with
     * {@link Op.Put#withLease} are deleted when it expires, whether or not this process still runs.
     *
     * @param ttl rounded up to seconds; the store may grant more
     * @throws IllegalArgumentException if {@code ttl} is not positive
     */
    public long grantLease(Duration ttl) {
        return await(rpc.grantLease(ttl));
    }

    /**
     * Renews a lease once, and returns its new TTL.
     *
     * @throws LeaseNotFoundException if it has expired or was revoked
     */
    public Duration renewLease(long lease) {
        return await(rpc.renewLease(lease));
    }

    /** Revokes a lease, which deletes its keys. Does nothing if the lease does not exist. */
    public void revokeLease(long lease) {
        await(rpc.revokeLease(lease));
    }

    /** Reads the TTL and the keys of a lease; empty if it has expired or was revoked. */
    public Optional<LeaseInfo> lease(long lease) {
        return await(rpc.lease(lease));
    }

    /** The IDs of all leases in the store, including those of sessions. */
    public List<Long> leases() {
        return await(rpc.leases());
    }

    /** Reports the keys, bytes and write rates under a prefix, e.g. {@code Usage.of("tenants/")}. Needs actd. */
    public Usage usage(Usage.Query query) {
        return await(rpc.usage.usage(query));
    }

    /** Like {@link #setQuota(String, long, long, long)}, and sets the limit of the history back to its default. */
    public void setQuota(String prefix, long maxKeys, long maxBytes) {
        setQuota(prefix, maxKeys, maxBytes, 0);
    }

    /**
     * Replaces the quota of a prefix, or removes it if all limits are 0. A write that would grow it beyond a limit then
     * fails with {@link QuotaExceededException}. Needs actd, and the role {@code root}.
     *
     * @param maxKeys 0 for no limit
     * @param maxBytes limits {@link Quota#liveBytes}; 0 for no limit
     * @param maxHistoryBytes limits {@link Quota#historyBytes}; 0 for the default
     */
    public void setQuota(String prefix, long maxKeys, long maxBytes, long maxHistoryBytes) {
        await(rpc.usage.setQuota(prefix, maxKeys, maxBytes, maxHistoryBytes));
    }

    /** Lists the quotas of the prefixes that the user may read, sorted by prefix. Needs actd. */
    public List<Quota> quotas() {
        return await(rpc.usage.quotas());
    }

    /**
     * Replaces the quota of an existing role, or removes it if it has no limits. Needs actd, and the role {@code root}.
     */
    public void setRoleQuota(RoleQuota quota) {
        await(rpc.usage.setRoleQuota(quota));
    }

    /** Lists the quotas of the user's roles, or all of them for root, sorted by role. Needs actd. */
    public List<RoleQuota> roleQuotas() {
        return await(rpc.usage.roleQuotas());
    }

    /** Administers the members of the cluster. */
    public ClusterAdmin cluster() {
        return new ClusterAdmin(calls);
    }

    /** Administers users and roles. */
    public AuthAdmin auth() {
        return new AuthAdmin(calls);
    }

    /** Watches one key from now on. */
    public Watch watch(String key, WatchListener listener) {
        return watch(Keys.key(key), listener);
    }

    /** Watches keys from now on: the listener receives every write that starts after this method has returned. */
    public Watch watch(Keys keys, WatchListener listener) {
        return watch(keys, 0, listener);
    }

    /**
     * Watches keys from a given revision.
     *
     * @param from the first revision whose changes the listener receives; 0 for "from now on"
     */
    public Watch watch(Keys keys, long from, WatchListener listener) {
        return watch(keys, WatchOptions.from(from), listener);
    }

    /** Like {@link #watch(Keys, long, WatchListener)}, but each change also contains the previous key-value. */
    public Watch watchWithPrevious(Keys keys, long from, WatchListener listener) {
        return watch(keys, WatchOptions.from(from).withPrevious(), listener);
    }

    /** Watches keys with options, e.g. {@code WatchOptions.fromNow().onlyDeletes()}. */
    public Watch watch(Keys keys, WatchOptions options, WatchListener listener) {
        return await(watches.open(keys, options, listener).createdWithin(settings.timeout()));
    }

    /**
     * Asks for a {@link WatchListener#onProgress} call on all watches of this client, without waiting for it. The
     * member ignores the request while any of them is catching up or starts at a revision that the store has not
     * reached yet, so repeat it until the listener is called.
     */
    public void requestProgress() {
        watches.requestProgress();
    }

    /** Whether {@link #close} was called: no call will succeed any more. */
    public boolean isClosed() {
        return closed;
    }

    /**
     * Cancels all watches and calls. A write that was already sent may still be applied. Open sessions are lost; the
     * store deletes their keys when the leases expire.
     */
    @Override
    public void close() {
        closed = true;
        rpc.sessions.forEach(Session::abandon);
        watches.close();
        calls.close();
        timer.shutdownNow();
        endpoints.close();
    }
}
