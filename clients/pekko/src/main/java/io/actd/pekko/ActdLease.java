package io.actd.pekko;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.Change;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Session;
import io.actd.client.StoreException;
import io.actd.client.WatchListener;
import io.actd.protocol.PluginKeys;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.coordination.lease.LeaseException;
import org.apache.pekko.coordination.lease.LeaseSettings;
import org.apache.pekko.coordination.lease.LeaseTimeoutException;
import org.apache.pekko.coordination.lease.javadsl.Lease;
import org.jspecify.annotations.Nullable;

/**
 * A Pekko coordination lease: a key with one owner at a time, attached to the session of the owner's actor system. Set
 * {@code actd.lease} as {@code lease-implementation} of the split brain resolver, or as {@code use-lease} of singletons
 * and shards. No method blocks.
 *
 * <p>The key's value is the owner's name plus a unique ID for each acquisition, so a restarted owner takes over its own
 * lease at once. If the response to an acquisition is lost, only the key of that acquisition is deleted, never that of
 * a newer one.
 */
public final class ActdLease extends Lease {
    private static final long RETRY_MILLIS = 500;
    private static final CompletionStage<Boolean> NO = CompletableFuture.completedStage(false);

    /** @param ended completed when this acquisition is released or lost */
    private record Acquisition(
            Session session, String value, Consumer<Optional<Throwable>> lost, CompletableFuture<Done> ended) {}

    private final LeaseSettings settings;
    private final ActdStore store;
    private final AsyncStore client;
    private final String key;
    private final Duration timeout;
    /** Null unless this is the lease of the split brain resolver. */
    private final @Nullable SplitBrainLeasePolicy resolver;

    /**
     * The key that names the last node that borrowed the lease. While it exists, only that node's side may acquire the
     * lease.
     */
    private final String loan;

    private long confirmedNanos; // guarded by this
    /** The value of this node's loan; null if it has none. */
    private volatile @Nullable String borrowed;

    /** The resolver calls {@link #checkLease} when it decides, and may ask for the lease seconds later. */
    private volatile Set<String> sideAtDecision = Set.of();

    private volatile @Nullable Acquisition held;
    private CompletionStage<?> last = CompletableFuture.completedStage(null); // guarded by this

    /**
     * Called by Pekko.
     *
     * @throws com.typesafe.config.ConfigException if the lease's block has its own endpoints, credentials or prefix
     */
    public ActdLease(LeaseSettings settings, ExtendedActorSystem system) {
        ActdSettings.checkLease(settings.leaseConfig());
        this.settings = settings;
        this.store = ActdStore.get(system);
        this.client = store.store().async();
        this.key = store.prefix() + PluginKeys.LEASE + settings.leaseName();
        this.timeout = settings.timeoutSettings().getOperationTimeout();
        this.resolver = SplitBrainLeasePolicy.of(settings.leaseName(), system);
        this.loan = store.prefix() + PluginKeys.LOAN + settings.leaseName();
    }

    private synchronized boolean confirm(boolean owned) {
        if (owned) confirmedNanos = System.nanoTime();
        return owned;
    }

    @Override
    public LeaseSettings getSettings() {
        return settings;
    }

    /** Runs operations one after the other, so that a release follows its acquisition. */
    private synchronized <T> CompletionStage<T> inOrder(Supplier<CompletionStage<T>> work) {
        var next = last.handle((done, failure) -> null).thenCompose(before -> work.get());
        last = next;
        return next;
    }

    @Override
    public CompletionStage<Boolean> acquire() {
        return acquire(reason -> {});
    }

    @Override
    public CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> lost) {
        return inOrder(() -> {
            synchronized (this) {
                var now = held;
                if (now != null && now.session.isAlive()) {
                    held = new Acquisition(now.session, now.value, lost, now.ended);
                    return CompletableFuture.completedStage(confirm(true));
                }
                forget();
            }
            // The resolver asks only once, and must not wait behind the shards.
            var acquired = resolver == null
                    ? store.enqueue(() -> tryAcquire(lost, newDeadline()))
                    : acquireOrBorrow(resolver.side(), lost, newDeadline());
            return acquired.thenApply(this::confirm);
        });
    }

    private long newDeadline() {
        return System.nanoTime() + timeout.toNanos();
    }

    private CompletionStage<Boolean> acquireOrBorrow(
            Set<String> side, Consumer<Optional<Throwable>> lost, long deadline) {
        side.retainAll(sideAtDecision);
        side.add(settings.ownerName());
        Predicate<KeyValue> ours = found -> side.contains(owner(found.asString()));
        return read(loan, deadline)
                .thenCompose(lent -> lent.stream().allMatch(ours) ? tryAcquire(lost, deadline) : NO)
                .thenCompose(taken -> taken
                        ? CompletableFuture.completedStage(true)
                        : read(key, deadline).thenCompose(owned -> owned.filter(ours)
                                .map(found -> borrow(found, deadline))
                                .orElse(NO)));
    }

    /** {@link #checkLease} stays false, so the resolver asks again for its next decision. */
    private CompletionStage<Boolean> borrow(KeyValue owned, long deadline) {
        var value = newValue();
        borrowed = value;
        return store.session()
                .thenCompose(session -> client.when(Keys.key(key).hasModRevision(owned.modRevision()))
                        .then(Op.put(loan, value).withSession(session))
                        .idempotent()
                        .withTimeout(remaining(deadline))
                        .commit())
                .thenApply(Result.TxnResult::succeeded);
    }

    private CompletionStage<Optional<KeyValue>> read(String name, long deadline) {
        return client.when()
                .then(Op.get(name))
                .withTimeout(remaining(deadline))
                .commit()
                .thenApply(seen -> seen.getResult(0).first());
    }

    private static Duration remaining(long deadline) {
        return Duration.ofNanos(Math.max(1, deadline - System.nanoTime()));
    }

    /**
     * Acquires the lease if it is free. If the store responds after the timeout, the lease is released again, because
     * the caller has already seen a failure.
     */
    private CompletionStage<Boolean> tryAcquire(Consumer<Optional<Throwable>> lost, long deadline) {
        var response = new CompletableFuture<Boolean>();
        var decided = new AtomicBoolean(); // by the store or by the time-out
        var value = newValue();
        store.session()
                .thenCompose(session -> put(session, value, null, deadline).thenAccept(taken -> {
                    if (!taken) {
                        response.complete(false);
                    } else if (decided.getAndSet(true)) {
                        deleteWithRetries(session, key, value);
                    } else {
                        var acquisition = new Acquisition(session, value, lost, new CompletableFuture<>());
                        held = acquisition;
                        response.complete(true);
                        follow(acquisition);
                    }
                }))
                .exceptionally(failure -> {
                    response.completeExceptionally(new LeaseException(key + ": " + failure));
                    store.session().thenAccept(session -> deleteWithRetries(session, key, value));
                    return null;
                });
        CompletableFuture.delayedExecutor(remaining(deadline).toMillis(), TimeUnit.MILLISECONDS)
                .execute(() -> {
                    if (!decided.getAndSet(true)) {
                        response.completeExceptionally(
                                new LeaseTimeoutException(key + ": the store did not respond within " + timeout));
                    }
                });
        return response;
    }

    /** @param old the key that this owner wrote before it was restarted, to be replaced; null if there is none */
    private CompletionStage<Boolean> put(Session session, String value, @Nullable KeyValue old, long deadline) {
        var free = old == null ? Keys.key(key).isAbsent() : Keys.key(key).hasModRevision(old.modRevision());
        return client.when(free)
                .then(Op.put(key, value).withSession(session))
                .otherwise(Op.get(key))
                .idempotent()
                .withTimeout(remaining(deadline))
                .commit()
                .thenCompose(done -> {
                    if (done.succeeded()) return CompletableFuture.completedStage(true);
                    var found = done.getResult(0).first();
                    if (found.isEmpty()) return put(session, value, null, deadline); // free by now
                    var other = found.get().asString();
                    if (other.equals(value)) {
                        return CompletableFuture.completedStage(true); // the first response was lost
                    }
                    return owner(other).equals(settings.ownerName())
                            ? put(session, value, found.get(), deadline)
                            : CompletableFuture.completedStage(false);
                });
    }

    private String newValue() {
        return settings.ownerName() + "\n" + UUID.randomUUID();
    }

    private static String owner(String value) {
        int close = value.indexOf('\n');
        return close < 0 ? value : value.substring(0, close);
    }

    /**
     * Calls the callback when the lease is lost: with the session, or because the key was deleted or taken by another
     * process.
     */
    private void follow(Acquisition acquisition) {
        Consumer<Session.State> onState = state -> {
            if (state == Session.State.LOST) onLost(acquisition, "the session with the store is lost");
        };
        acquisition.ended.thenRun(acquisition.session.onChange(onState)::close);
        onState.accept(acquisition.session.state());
        watchKey(acquisition);
    }

    private void watchKey(Acquisition acquisition) {
        if (acquisition.ended.isDone()) return;
        var listener = new WatchListener() {
            @Override
            public void onChange(Change change) {
                if (change.value().filter(Bytes.of(acquisition.value)::equals).isEmpty()) {
                    onLost(acquisition, "its key was deleted or overwritten");
                }
            }

            @Override
            public void onResync(Result.GetResult snapshot) {
                if (snapshot.keyValues().isEmpty()) onLost(acquisition, "its key was deleted or overwritten");
                else WatchListener.super.onResync(snapshot);
            }

            @Override
            public void onError(StoreException cause) {
                onLost(acquisition, String.valueOf(cause.getMessage()));
            }
        };
        var following = client.get(Op.get(key)).thenCompose(now -> {
            listener.onResync(now);
            return client.watch(Keys.key(key), now.revision() + 1, listener);
        });
        following.whenComplete((watch, failure) -> {
            if (failure == null) acquisition.ended.thenRun(watch::close);
            else retry(() -> watchKey(acquisition));
        });
    }

    private static void retry(Runnable work) {
        CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS).execute(work);
    }

    private void onLost(Acquisition acquisition, String reason) {
        synchronized (this) {
            var now = held;
            if (now == null || !now.value.equals(acquisition.value)) return;
            acquisition = now; // a later acquire may have set another callback
            forget();
        }
        acquisition.lost.accept(Optional.of(new LeaseException(key + ": " + reason)));
    }

    private synchronized void forget() {
        var last = held;
        held = null;
        if (last != null) last.ended.complete(Done.getInstance());
    }

    private CompletionStage<Result.TxnResult> delete(String name, String value) {
        return client.when(Keys.key(name).hasValue(value))
                .then(Op.delete(name))
                .idempotent()
                .withTimeout(timeout)
                .commit();
    }

    /** Deletes the key, retrying until it succeeds or the session is lost, which also deletes the key. */
    private void deleteWithRetries(Session session, String name, String value) {
        if (!session.isAlive()) return;
        delete(name, value).exceptionally(failure -> {
            retry(() -> deleteWithRetries(session, name, value));
            return null;
        });
    }

    @Override
    public CompletionStage<Boolean> release() {
        return inOrder(() -> {
            Acquisition acquisition;
            synchronized (this) {
                acquisition = held;
                // The resolver asks again every second.
                if (resolver != null
                        && (acquisition != null || borrowed != null)
                        && System.nanoTime() - confirmedNanos
                                < resolver.retention().toNanos()) {
                    return NO;
                }
                var lent = borrowed;
                if (lent != null) store.session().thenAccept(session -> deleteWithRetries(session, loan, lent));
                borrowed = null;
                forget();
            }
            if (acquisition == null) return CompletableFuture.completedStage(true);
            return delete(key, acquisition.value).thenApply(done -> true).exceptionallyCompose(failure -> {
                deleteWithRetries(acquisition.session, key, acquisition.value);
                return CompletableFuture.failedStage(new LeaseException(key + ": " + failure));
            });
        });
    }

    @Override
    public synchronized boolean checkLease() {
        if (resolver != null) sideAtDecision = resolver.side();
        var now = held;
        return confirm(now != null && now.session.isAlive());
    }
}
