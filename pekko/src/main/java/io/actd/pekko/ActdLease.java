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
    private static final String RESOLVER = "pekko.cluster.split-brain-resolver.lease-majority";

    /** @param ended completed when this acquisition is released or lost */
    private record Held(
            Session session, String value, Consumer<Optional<Throwable>> lost, CompletableFuture<Done> ended) {}

    private final LeaseSettings settings;
    private final ActdStore store;
    private final String key;
    private final Duration timeout;
    /** How long the lease is kept after its owner was last told that it has it. */
    private final Duration keep;

    private long confirmedNanos; // guarded by this
    private volatile @Nullable Held held;
    private CompletionStage<?> last = CompletableFuture.completedStage(null); // guarded by this

    /** Called by Pekko. */
    public ActdLease(LeaseSettings settings, ExtendedActorSystem system) {
        this.settings = settings;
        this.store = ActdStore.get(system);
        this.key = store.prefix() + "lease/" + settings.leaseName();
        this.timeout = settings.timeoutSettings().getOperationTimeout();
        this.keep = keep(settings.leaseName(), system);
    }

    /**
     * {@code release-after} for the lease of the split brain resolver, else zero. If the resolver still has the lease from an earlier
     * split, it decides the next split with it, but releases it at the time set by the earlier one (Pekko 1.2.1 to 1.7.0). The other
     * side could then get the lease, and both sides would go on.
     */
    private static Duration keep(String lease, ExtendedActorSystem system) {
        var config = system.settings().config();
        if (!config.hasPath(RESOLVER + ".release-after")) return Duration.ZERO;
        var named = config.getString(RESOLVER + ".lease-name").trim();
        boolean ofResolver = lease.equals(named.isEmpty() ? system.name() + "-pekko-sbr" : named);
        return ofResolver ? config.getDuration(RESOLVER + ".release-after") : Duration.ZERO;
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
                if (now != null && now.session.isHeld()) {
                    held = new Held(now.session, now.value, lost, now.ended);
                    return CompletableFuture.completedStage(confirm(true));
                }
                forget();
            }
            return take(lost).thenApply(this::confirm);
        });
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
        var left = Duration.ofNanos(Math.max(1, deadline - System.nanoTime()));
        return store.store()
                .async()
                .when(free)
                .then(Op.put(key, value).during(session))
                .otherwise(Op.get(key))
                .repeatable()
                .within(left)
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
                // The resolver asks again every second.
                if (mine != null && System.nanoTime() - confirmedNanos < keep.toNanos())
                    return CompletableFuture.completedStage(false);
                forget();
            }
            if (mine == null) return CompletableFuture.completedStage(true);
            return delete(mine.value).thenApply(done -> true).exceptionallyCompose(failure -> {
                giveBack(mine.session, mine.value);
                return CompletableFuture.failedStage(new LeaseException(key + ": " + failure));
            });
        });
    }

    @Override
    public synchronized boolean checkLease() {
        var now = held;
        return confirm(now != null && now.session.isHeld());
    }
}
