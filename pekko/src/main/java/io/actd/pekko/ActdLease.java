package io.actd.pekko;

import io.actd.client.Bytes;
import io.actd.client.Change;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Session;
import io.actd.client.StoreException;
import io.actd.client.WatchListener;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.coordination.lease.LeaseException;
import org.apache.pekko.coordination.lease.LeaseSettings;
import org.apache.pekko.coordination.lease.LeaseTimeoutException;
import org.apache.pekko.coordination.lease.javadsl.Lease;
import org.jspecify.annotations.Nullable;

/**
 * A lease for Pekko: a key that one owner has at a time, under the session of its actor system. Set {@code actd.lease} as
 * {@code lease-implementation} of the split brain resolver, or as {@code use-lease} of singletons and shards. No method blocks.
 *
 * <p>The key's value is the owner and an id for each acquisition. So an owner that was restarted takes over its own lease at
 * once. If the answer to an acquisition is lost, only the key of that acquisition is deleted, never that of a newer one.
 */
public final class ActdLease extends Lease {
    private static final long RETRY_MILLIS = 500;

    /** @param ended completed when this acquisition is released or lost */
    private record Held(
            Session session, String value, Consumer<Optional<Throwable>> lost, CompletableFuture<Done> ended) {}

    private final LeaseSettings settings;
    private final ActdStore store;
    private final String key;
    private final Duration timeout;
    /** Null unless this is the lease of the split brain resolver. */
    private final @Nullable ResolverRules resolver;

    /** A node that borrows the lease writes this key. The owner then keeps the lease for longer. */
    private final String loan;

    private long confirmedNanos; // guarded by this
    private long knownLoan; // its mod revision; guarded by this

    /** The key may be deleted at any moment, so the lease does not count as held. Guarded by this. */
    private boolean releasing;

    private volatile @Nullable Held held;
    private CompletionStage<?> last = CompletableFuture.completedStage(null); // guarded by this

    /** Called by Pekko. */
    public ActdLease(LeaseSettings settings, ExtendedActorSystem system) {
        this.settings = settings;
        this.store = ActdStore.get(system);
        this.key = store.prefix() + "lease/" + settings.leaseName();
        this.timeout = settings.timeoutSettings().getOperationTimeout();
        this.resolver = ResolverRules.of(settings.leaseName(), system);
        this.loan = store.prefix() + "loan/" + settings.leaseName();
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
                if (now != null && !releasing && now.session.isHeld()) {
                    held = new Held(now.session, now.value, lost, now.ended);
                    return CompletableFuture.completedStage(confirm(true));
                }
                forget();
            }
            var side = resolver == null ? Set.<String>of() : resolver.side();
            long deadline = System.nanoTime() + timeout.toNanos();
            return take(lost)
                    .thenApply(this::confirm)
                    .thenCompose(taken ->
                            taken || side.isEmpty() ? CompletableFuture.completedStage(taken) : borrow(side, deadline));
        });
    }

    /** True if one of these nodes has the lease. {@link #checkLease} stays false, so the resolver asks again for its next decision. */
    private CompletionStage<Boolean> borrow(Set<String> side, long deadline) {
        var async = store.store().async();
        return async.when().then(Op.get(key)).within(left(deadline)).commit().thenCompose(seen -> seen.got(0)
                .first()
                .filter(found -> side.contains(owner(found.asString())))
                .map(found -> async.when(Keys.key(key).hasValue(found.value()))
                        .then(Op.put(loan, settings.ownerName()))
                        .repeatable()
                        .within(left(deadline))
                        .commit()
                        .thenApply(Result.Committed::succeeded))
                .orElse(CompletableFuture.completedStage(false)));
    }

    private static Duration left(long deadline) {
        return Duration.ofNanos(Math.max(1, deadline - System.nanoTime()));
    }

    /**
     * Takes the lease if it is free. If the store answers after the time-out, the lease is released, because the caller has
     * failed.
     */
    private CompletionStage<Boolean> take(Consumer<Optional<Throwable>> lost) {
        var answer = new CompletableFuture<Boolean>();
        var decided = new AtomicBoolean(); // by the store or by the time-out
        var value = settings.ownerName() + "\n" + UUID.randomUUID();
        long deadline = System.nanoTime() + timeout.toNanos();
        store.session()
                .thenCompose(session -> put(session, value, null, deadline).thenAccept(taken -> {
                    if (!taken) {
                        answer.complete(false);
                    } else if (decided.getAndSet(true)) {
                        giveBack(session, value);
                    } else {
                        var mine = new Held(session, value, lost, new CompletableFuture<>());
                        held = mine;
                        answer.complete(true);
                        follow(mine);
                    }
                }))
                .exceptionally(failure -> {
                    answer.completeExceptionally(new LeaseException(key + ": " + failure));
                    store.session().thenAccept(session -> giveBack(session, value));
                    return null;
                });
        CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .execute(() -> {
                    if (!decided.getAndSet(true))
                        answer.completeExceptionally(
                                new LeaseTimeoutException(key + ": the store did not answer within " + timeout));
                });
        return answer;
    }

    /** @param old the key that this owner wrote before it was restarted, to be replaced; null if there is none */
    private CompletionStage<Boolean> put(Session session, String value, @Nullable KeyValue old, long deadline) {
        var free = old == null ? Keys.key(key).isAbsent() : Keys.key(key).hasModRevision(old.modRevision());
        return store.store()
                .async()
                .when(free)
                .then(Op.put(key, value).during(session))
                .otherwise(Op.get(key))
                .repeatable()
                .within(left(deadline))
                .commit()
                .thenCompose(done -> {
                    if (done.succeeded()) return CompletableFuture.completedStage(true);
                    var found = done.got(0).first();
                    if (found.isEmpty()) return put(session, value, null, deadline); // free by now
                    var other = found.get().asString();
                    if (other.equals(value)) return CompletableFuture.completedStage(true); // the first answer was lost
                    return owner(other).equals(settings.ownerName())
                            ? put(session, value, found.get(), deadline)
                            : CompletableFuture.completedStage(false);
                });
    }

    private static String owner(String value) {
        int end = value.indexOf('\n');
        return end < 0 ? value : value.substring(0, end);
    }

    /**
     * Calls the callback when the lease is lost: with the session, or because the key was deleted or taken by another process.
     */
    private void follow(Held mine) {
        Consumer<Session.State> onState = state -> {
            if (state == Session.State.LOST) lose(mine, "the session with the store is lost");
        };
        mine.ended.thenRun(mine.session.onChange(onState)::close);
        onState.accept(mine.session.state());
        watchKey(mine);
    }

    private void watchKey(Held mine) {
        if (mine.ended.isDone()) return;
        var listener = new WatchListener() {
            @Override
            public void changed(Change change) {
                if (change.value().filter(Bytes.of(mine.value)::equals).isEmpty()) lose(mine, "its key was taken away");
            }

            @Override
            public void refreshed(Result.Got copy) {
                if (copy.items().isEmpty()) lose(mine, "its key was taken away");
                else WatchListener.super.refreshed(copy);
            }

            @Override
            public void failed(StoreException cause) {
                lose(mine, String.valueOf(cause.getMessage()));
            }
        };
        var following = store.store().async().get(Op.get(key)).thenCompose(now -> {
            listener.refreshed(now);
            return store.store().async().watch(Keys.key(key), now.revision() + 1, listener);
        });
        following.whenComplete((watch, failure) -> {
            if (failure == null) mine.ended.thenRun(watch::close);
            else retry(() -> watchKey(mine));
        });
    }

    private static void retry(Runnable work) {
        CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS).execute(work);
    }

    private void lose(Held mine, String reason) {
        synchronized (this) {
            var now = held;
            if (now == null || !now.value.equals(mine.value)) return;
            mine = now; // a later acquire may have set another callback
            forget();
        }
        mine.lost.accept(Optional.of(new LeaseException(key + ": " + reason)));
    }

    private synchronized void forget() {
        var last = held;
        held = null;
        releasing = false;
        knownLoan = 0;
        if (last != null) last.ended.complete(Done.getInstance());
    }

    private CompletionStage<Result.Committed> delete(String value) {
        return store.store()
                .async()
                .when(Keys.key(key).hasValue(value))
                .then(Op.delete(key))
                .repeatable()
                .within(timeout)
                .commit();
    }

    /** Deletes the key, and tries again until that is done or the session has ended, which also deletes the key. */
    private void giveBack(Session session, String value) {
        if (!session.isHeld()) return;
        delete(value).exceptionally(failure -> {
            retry(() -> giveBack(session, value));
            return null;
        });
    }

    @Override
    public CompletionStage<Boolean> release() {
        return inOrder(() -> {
            Held mine;
            synchronized (this) {
                mine = held;
                if (mine != null && resolver != null) return releaseIfUnused(mine, resolver.keep());
                forget();
            }
            if (mine == null) return CompletableFuture.completedStage(true);
            return delete(mine.value).thenApply(done -> true).exceptionallyCompose(failure -> {
                giveBack(mine.session, mine.value);
                return CompletableFuture.failedStage(new LeaseException(key + ": " + failure));
            });
        });
    }

    /** After false, the resolver asks again every second. */
    private synchronized CompletionStage<Boolean> releaseIfUnused(Held mine, Duration keep) {
        if (!releasing && System.nanoTime() - confirmedNanos < keep.toNanos())
            return CompletableFuture.completedStage(false);
        releasing = true;
        return store.store()
                .async()
                .when(Keys.key(key).hasValue(mine.value), Keys.key(loan).hasModRevision(knownLoan))
                .then(Op.delete(key), Op.delete(loan))
                .otherwise(Op.get(key), Op.get(loan))
                .repeatable()
                .within(timeout)
                .commit()
                .thenApply(done -> released(mine, done));
    }

    private synchronized boolean released(Held mine, Result.Committed done) {
        releasing = false;
        if (done.succeeded()
                || done.got(0)
                        .first()
                        .filter(found -> found.asString().equals(mine.value))
                        .isEmpty()) {
            forget();
            return true;
        }
        knownLoan = done.got(1).first().map(KeyValue::modRevision).orElse(0L);
        confirmedNanos = System.nanoTime();
        return false;
    }

    @Override
    public synchronized boolean checkLease() {
        var now = held;
        return confirm(now != null && !releasing && now.session.isHeld());
    }
}
