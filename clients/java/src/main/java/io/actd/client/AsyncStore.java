package io.actd.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

/**
 * The non-blocking API of {@link Store}. Every stage completes within the timeout, with a {@link StoreException} if the
 * call fails. Dependent stages run on virtual threads, so they may block.
 */
public final class AsyncStore {
    private final Settings settings;
    private final RpcClient requests;
    private final WatchMultiplexer watches;
    private final ScheduledExecutorService timer;
    private final Executor executor;

    AsyncStore(
            Settings settings,
            RpcClient requests,
            WatchMultiplexer watches,
            ScheduledExecutorService timer,
            Executor executor) {
        this.settings = settings;
        this.requests = requests;
        this.watches = watches;
        this.timer = timer;
        this.executor = executor;
    }

    /** Completes the stage on a virtual thread, not on a network thread. */
    private <A, R> CompletionStage<R> hand(CompletableFuture<A> call, Function<A, R> result) {
        var handed = new CompletableFuture<R>();
        call.whenComplete((answer, failure) -> executor.execute(() -> {
            if (failure == null) handed.complete(result.apply(answer));
            else handed.completeExceptionally(Store.unwrap(failure));
        }));
        return handed;
    }

    /** {@link Store#get(String)}. */
    public CompletionStage<Optional<KeyValue>> get(String key) {
        return hand(requests.get(Op.get(key)), Result.Got::first);
    }

    /** {@link Store#get(Op.Get)}. */
    public CompletionStage<Result.Got> get(Op.Get get) {
        return hand(requests.get(get), Function.identity());
    }

    /** {@link Store#copy}. */
    public CompletionStage<Result.Got> copy(Keys keys) {
        return hand(requests.copy(keys), Function.identity());
    }

    /** {@link Store#put(String, String)}. */
    public CompletionStage<Long> put(String key, String value) {
        return hand(requests.put(Op.put(key, value)), Result.Written::revision);
    }

    /** {@link Store#put(Op.Put)}. */
    public CompletionStage<Result.Written> put(Op.Put put) {
        return hand(requests.put(put), Function.identity());
    }

    /** {@link Store#delete(String)}. */
    public CompletionStage<Boolean> delete(String key) {
        return hand(requests.delete(Op.delete(key)), deleted -> deleted.count() > 0);
    }

    /** {@link Store#delete(Op.Delete)}. */
    public CompletionStage<Result.Deleted> delete(Op.Delete delete) {
        return hand(requests.delete(delete), Function.identity());
    }

    /** {@link Store#when}. */
    public Transaction<CompletionStage<Result.Committed>> when(Condition... conditions) {
        return Transaction.when(
                List.of(conditions),
                settings.timeout(),
                (txn, repeatable, timeout) -> hand(requests.commit(txn, repeatable, timeout), Function.identity()));
    }

    /** {@link Store#compact}. */
    public CompletionStage<Void> compact(long revision) {
        return hand(requests.compact(revision), Function.identity());
    }

    /** {@link Store#session()}. */
    public CompletionStage<Session> session() {
        return session(Session.DEFAULT_LIFE);
    }

    /** {@link Store#session(Duration)}. */
    public CompletionStage<Session> session(Duration life) {
        return hand(Session.open(requests, timer, executor, life), Function.identity());
    }

    /** {@link Store#watch(Keys, long, WatchListener)}; completes when the server has created the watch. */
    public CompletionStage<Watch> watch(Keys keys, long from, WatchListener listener) {
        return begin(watches.open(keys, from, false, listener));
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
        return begin(watches.open(keys, from, true, listener));
    }

    private CompletionStage<Watch> begin(WatchState watcher) {
        return hand(watcher.begunWithin(settings.timeout()), Function.identity());
    }
}
