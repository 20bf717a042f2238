package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Bytes;
import io.actd.client.Change;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.LeaseNotFoundException;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.Watch;
import io.actd.client.WatchListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A distributed queue of waiters. Each waiter has its own key, and the oldest key is first. The keys are those of
 * etcd's Go package {@code concurrency}, so Java and Go applications can share a queue.
 */
final class WaitQueue {
    static final Duration FOREVER = Duration.ofDays(36_500);

    private static final AtomicLong KEY_SEQUENCE = new AtomicLong();

    private final Store store;
    private final Session session;

    WaitQueue(Store store, Session session) {
        this.store = requireNonNull(store, "store");
        this.session = requireNonNull(session, "session");
    }

    /** The nanoTime deadline for a timeout of any length. */
    static long deadline(Duration timeout) {
        return System.nanoTime() + Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    }

    /** Joins the queue at its tail. Threads of one session get different keys, so each waits separately. */
    LockHandle join(String prefix, String value) throws InterruptedException {
        var key = Bytes.of(prefix + Long.toHexString(session.lease()) + "-" + KEY_SEQUENCE.incrementAndGet());
        var pending = store.async()
                .when(Keys.key(key).isAbsent())
                .then(Op.put(key, Bytes.of(value)).withSession(session))
                .otherwise(Op.get(Keys.key(key)))
                .idempotent()
                .commit();
        Result.TxnResult joined;
        try {
            joined = pending.toCompletableFuture().get();
        } catch (InterruptedException | ExecutionException e) {
            // The key may be written anyway, and would block all later waiters. The delete must not overtake the put.
            pending.whenComplete((result, failure) ->
                    LockHandle.deleteLater(store, session, Keys.key(key).exists()));
            if (e instanceof InterruptedException interrupted) throw interrupted;
            if (e.getCause() instanceof StoreException failure) throw translate(failure);
            throw new IllegalStateException(e);
        }
        long token = joined.succeeded()
                ? joined.revision()
                : joined.getResult(0)
                        .first()
                        .orElseThrow(SessionLostException::new)
                        .createRevision();
        return new LockHandle(store, session, key, token);
    }

    /** Translates a failure of {@link Store} into what a lock throws for an interrupt or a lost session. */
    StoreException translate(StoreException failure) throws InterruptedException {
        if (Thread.interrupted()) throw new InterruptedException();
        boolean lost = failure instanceof LeaseNotFoundException || !session.isAlive();
        return lost ? new SessionLostException() : failure;
    }

    /**
     * Whether a key under the path of a lock or an election is in its queue. Keys without a lease and service addresses
     * are not. Any other key is, because ignoring the waiter of an unknown client would break mutual exclusion.
     */
    static boolean isWaiter(KeyValue keyValue) {
        if (keyValue.lease() == 0) return false;
        return isNamedAfterLease(keyValue, "(-[0-9]+)?")
                || ServiceInstance.parse(keyValue).isEmpty();
    }

    /** Whether {@link #join} wrote this key. */
    static boolean isJavaWaiter(KeyValue keyValue) {
        return isNamedAfterLease(keyValue, "-[0-9]+");
    }

    private static boolean isNamedAfterLease(KeyValue keyValue, String suffixPattern) {
        var key = keyValue.key().toString();
        return key.substring(key.lastIndexOf('/') + 1).matches(Long.toHexString(keyValue.lease()) + suffixPattern);
    }

    /** Reads the first waiter in the order of {@code get}; empty if there is none. */
    static Optional<KeyValue> firstWaiter(Store store, Op.Get get) {
        var first = store.get(get.limit(1)).first();
        if (first.isEmpty() || isWaiter(first.get())) return first;
        return store.get(get).keyValues().stream().filter(WaitQueue::isWaiter).findFirst();
    }

    /**
     * Joins the queue and waits until no earlier waiter is left under {@code blockingPrefix}; empty on a timeout.
     * Watches only the direct predecessor, so a release wakes a single waiter.
     */
    Optional<LockHandle> acquire(String prefix, String value, String blockingPrefix, Duration timeout)
            throws InterruptedException {
        long deadline = deadline(timeout);
        var waiter = join(prefix, value);
        var predecessor =
                Op.get(Keys.prefix(blockingPrefix)).order(Op.Order.NEWEST_FIRST).limit(1);
        boolean held = await(
                waiter,
                predecessor,
                ahead -> ahead.isEmpty() ? null : Keys.key(ahead.get(0).key()),
                deadline);
        return held ? Optional.of(waiter) : Optional.empty();
    }

    /** Decides from the waiters ahead whether a waiter may proceed. */
    interface TurnPolicy {
        /** Returns null if the waiter may proceed, else the keys of which at least one must be deleted first. */
        @Nullable
        Keys blockingKeys(List<KeyValue> ahead);
    }

    /**
     * Waits until it is this waiter's turn, and leaves the queue if that fails. Throws {@link SessionLostException} as
     * soon as the waiter's key is deleted, which may be long before the session notices a revoked lease.
     *
     * @param reader reads the waiters that can block {@code waiter}
     * @return false on a timeout
     */
    boolean await(LockHandle waiter, Op.Get reader, TurnPolicy policy, long deadline) throws InterruptedException {
        boolean reached = false;
        try {
            while (true) {
                var seen = store.when(waiter.stillHeld())
                        .then(reader.createdBefore(waiter.token()))
                        .commit();
                if (!seen.succeeded()) throw new SessionLostException();
                var found = seen.getResult(0).keyValues();
                var ahead = found.stream().filter(WaitQueue::isWaiter).toList();
                if (ahead.size() < found.size() && reader.limit() != 0) {
                    reader = reader.limit(0); // other keys may hide the waiters
                    continue;
                }
                var blocking = policy.blockingKeys(ahead);
                if (blocking == null) {
                    if (!session.isAlive()) throw new SessionLostException();
                    reached = true;
                    return true;
                }
                if (!awaitAny(
                        List.of(blocking, Keys.key(waiter.key())), seen.revision() + 1, Change::deleted, deadline)) {
                    return false;
                }
            }
        } catch (StoreException e) {
            throw translate(e);
        } finally {
            if (!reached) waiter.close();
        }
    }

    /**
     * Waits until these keys may have changed since revision {@code from}.
     *
     * @param wanted selects the changes that count
     * @return false if the deadline passed first
     */
    boolean awaitChange(Keys keys, long from, Predicate<Change> wanted, long deadline) throws InterruptedException {
        return awaitAny(List.of(keys), from, wanted, deadline);
    }

    private boolean awaitAny(List<Keys> ranges, long from, Predicate<Change> wanted, long deadline)
            throws InterruptedException {
        if (deadline - System.nanoTime() <= 0) return false;
        var happened = new CompletableFuture<Boolean>();
        var listener = new WatchListener() {
            @Override
            public void onChange(Change change) {
                if (wanted.test(change)) happened.complete(true);
            }

            @Override
            public void onResync(Result.GetResult snapshot) {
                happened.complete(true);
            }

            @Override
            public void onError(StoreException cause) {
                happened.completeExceptionally(cause);
            }
        };
        var watches = new ArrayList<Watch>();
        try (var loss = session.onChange(state -> {
            if (state == Session.State.LOST) happened.completeExceptionally(new SessionLostException());
        })) {
            for (var keys : ranges) watches.add(store.watch(keys, from, listener));
            if (!session.isAlive()) throw new SessionLostException();
            return happened.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StoreException known) throw known;
            throw new IllegalStateException(e);
        } finally {
            watches.forEach(Watch::close);
        }
    }
}
