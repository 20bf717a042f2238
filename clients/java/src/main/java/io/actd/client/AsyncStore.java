package io.actd.client;

import io.actd.client.internal.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

/**
 * The non-blocking API of {@link Store}. Every stage completes within the timeout, with a {@link StoreException} if the
 * call fails. Dependent stages may block: they run on virtual threads, or before Java 21 in a pool that grows.
 */
public final class AsyncStore {
    private final Settings settings;
    private final StoreCalls rpc;
    private final WatchMultiplexer watches;
    private final ScheduledExecutorService timer;

    AsyncStore(Settings settings, StoreCalls rpc, WatchMultiplexer watches, ScheduledExecutorService timer) {
        this.settings = settings;
        this.rpc = rpc;
        this.watches = watches;
        this.timer = timer;
    }

    /** Completes the stage on a thread that may block, not on a network thread. */
    private <A, R> CompletionStage<R> toStage(CompletableFuture<A> call, Function<A, R> result) {
        var stage = new CompletableFuture<R>();
        call.whenComplete((response, failure) -> Threads.execute(() -> {
            if (failure == null) stage.complete(result.apply(response));
            else stage.completeExceptionally(Store.unwrap(failure));
        }));
        return stage;
    }

    /** {@link Store#get(String)}. */
    public CompletionStage<Optional<KeyValue>> get(String key) {
        return toStage(rpc.get(Op.get(key)), Result.GetResult::first);
    }

    /** {@link Store#get(Op.Get)}. */
    public CompletionStage<Result.GetResult> get(Op.Get get) {
        return toStage(rpc.get(get), Function.identity());
    }

    /** {@link Store#getAll}. */
    public CompletionStage<Result.GetResult> getAll(Keys keys) {
        return toStage(rpc.getAll(keys), Function.identity());
    }

    /** {@link Store#put(String, String)}. */
    public CompletionStage<Long> put(String key, String value) {
        return toStage(rpc.put(Op.put(key, value)), Result.PutResult::revision);
    }

    /** {@link Store#put(Op.Put)}. */
    public CompletionStage<Result.PutResult> put(Op.Put put) {
        return toStage(rpc.put(put), Function.identity());
    }

    /** {@link Store#delete(String)}. */
    public CompletionStage<Boolean> delete(String key) {
        return toStage(rpc.delete(Op.delete(key)), deleted -> deleted.count() > 0);
    }

    /** {@link Store#delete(Op.Delete)}. */
    public CompletionStage<Result.DeleteResult> delete(Op.Delete delete) {
        return toStage(rpc.delete(delete), Function.identity());
    }

    /** {@link Store#when}. */
    public Transaction<CompletionStage<Result.TxnResult>> when(Condition... conditions) {
        return Transaction.when(
                List.of(conditions),
                settings.timeout(),
                (txn, idempotent, timeout, maxBytes) ->
                        toStage(rpc.commit(txn, idempotent, timeout, maxBytes), Function.identity()));
    }

    /** {@link Store#compact}. */
    public CompletionStage<Void> compact(long revision) {
        return toStage(rpc.compact(revision), Function.identity());
    }

    /** {@link Store#revisionAt(Instant)}. */
    public CompletionStage<Long> revisionAt(Instant time) {
        return toStage(rpc.timeTravel.revisionAt(time, null), Function.identity());
    }

    /** {@link Store#revisionAt(Instant, Keys)}. */
    public CompletionStage<Long> revisionAt(Instant time, Keys keys) {
        return toStage(rpc.timeTravel.revisionAt(time, keys), Function.identity());
    }

    /** {@link Store#changes}. */
    public CompletionStage<List<TimedChange>> changes(Keys keys, long afterRevision, long toRevision) {
        return toStage(rpc.timeTravel.changes(keys, afterRevision, toRevision), Function.identity());
    }

    /** {@link Store#previewUndo}. */
    public CompletionStage<UndoResult> previewUndo(Keys keys, long toRevision) {
        return toStage(rpc.timeTravel.previewUndo(keys, toRevision), Function.identity());
    }

    /** {@link Store#planUndo}. */
    public CompletionStage<List<UndoStep>> planUndo(Keys keys, long toRevision) {
        return toStage(rpc.timeTravel.planUndo(keys, toRevision), Function.identity());
    }

    /** {@link Store#undo}. */
    public CompletionStage<UndoResult> undo(Keys keys, long toRevision, long unchangedSince) {
        return toStage(rpc.timeTravel.undo(keys, toRevision, unchangedSince), Function.identity());
    }

    /** {@link Store#session()}. */
    public CompletionStage<Session> session() {
        return session(Session.DEFAULT_TTL);
    }

    /** {@link Store#session(Duration)}. */
    public CompletionStage<Session> session(Duration ttl) {
        return toStage(Session.open(rpc, timer, ttl), Function.identity());
    }

    /** {@link Store#grantLease}. */
    public CompletionStage<Long> grantLease(Duration ttl) {
        return toStage(rpc.grantLease(ttl), Function.identity());
    }

    /** {@link Store#renewLease}. */
    public CompletionStage<Duration> renewLease(long lease) {
        return toStage(rpc.renewLease(lease), Function.identity());
    }

    /** {@link Store#revokeLease}. */
    public CompletionStage<Void> revokeLease(long lease) {
        return toStage(rpc.revokeLease(lease), Function.identity());
    }

    /** {@link Store#lease}. */
    public CompletionStage<Optional<LeaseInfo>> lease(long lease) {
        return toStage(rpc.lease(lease), Function.identity());
    }

    /** {@link Store#usage}. */
    public CompletionStage<Usage> usage(Usage.Query query) {
        return toStage(rpc.usage.usage(query), Function.identity());
    }

    /** {@link Store#setQuota(String, long, long)}. */
    public CompletionStage<Void> setQuota(String prefix, long maxKeys, long maxBytes) {
        return setQuota(prefix, maxKeys, maxBytes, 0);
    }

    /** {@link Store#setQuota(String, long, long, long)}. */
    public CompletionStage<Void> setQuota(String prefix, long maxKeys, long maxBytes, long maxHistoryBytes) {
        return toStage(rpc.usage.setQuota(prefix, maxKeys, maxBytes, maxHistoryBytes), Function.identity());
    }

    /** {@link Store#quotas}. */
    public CompletionStage<List<Quota>> quotas() {
        return toStage(rpc.usage.quotas(), Function.identity());
    }

    /** {@link Store#setRoleQuota}. */
    public CompletionStage<Void> setRoleQuota(RoleQuota quota) {
        return toStage(rpc.usage.setRoleQuota(quota), Function.identity());
    }

    /** {@link Store#roleQuotas}. */
    public CompletionStage<List<RoleQuota>> roleQuotas() {
        return toStage(rpc.usage.roleQuotas(), Function.identity());
    }

    /** {@link Store#leases}. */
    public CompletionStage<List<Long>> leases() {
        return toStage(rpc.leases(), Function.identity());
    }

    /** {@link Store#watch(Keys, long, WatchListener)}; completes when the server has created the watch. */
    public CompletionStage<Watch> watch(Keys keys, long from, WatchListener listener) {
        return watch(keys, WatchOptions.from(from), listener);
    }

    /** {@link Store#watch(Keys, WatchListener)}. */
    public CompletionStage<Watch> watch(Keys keys, WatchListener listener) {
        return watch(keys, 0, listener);
    }

    /** {@link Store#watch(String, WatchListener)}. */
    public CompletionStage<Watch> watch(String key, WatchListener listener) {
        return watch(Keys.key(key), listener);
    }

    /** {@link Store#watchWithPrevious}. */
    public CompletionStage<Watch> watchWithPrevious(Keys keys, long from, WatchListener listener) {
        return watch(keys, WatchOptions.from(from).withPrevious(), listener);
    }

    /** {@link Store#watch(Keys, WatchOptions, WatchListener)}. */
    public CompletionStage<Watch> watch(Keys keys, WatchOptions options, WatchListener listener) {
        return toStage(watches.open(keys, options, listener).createdWithin(settings.timeout()), Function.identity());
    }
}
