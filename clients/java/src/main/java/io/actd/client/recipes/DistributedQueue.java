package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.Bytes;
import io.actd.client.Change;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Session;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.client.Transaction;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A FIFO work queue. A consumer that takes an item holds it until it calls {@link Item#complete}. If its session is
 * lost before that, another consumer gets the item. Each item is therefore processed at least once and completed
 * exactly once. The queue is designed for thousands of items, not millions.
 */
public final class DistributedQueue {
    /** An item claimed by this consumer. If it is closed without {@link #complete}, another consumer gets it. */
    public static final class Item implements AutoCloseable {
        private final Store store;
        private final LockHandle claim;
        private final KeyValue item;

        private Item(Store store, LockHandle claim, KeyValue item) {
            this.store = store;
            this.claim = claim;
            this.item = item;
        }

        /** The value that was put into the queue. */
        public Bytes value() {
            return item.value();
        }

        /** A condition that holds in the store as long as no other consumer can have taken this item. */
        public Condition stillHeld() {
            return claim.stillHeld();
        }

        /**
         * Removes the item and writes its results in the same transaction.
         *
         * @return false if this consumer no longer holds the item; nothing is written then
         */
        public boolean complete(Op... results) {
            return completion(store.when(), results).commit().succeeded();
        }

        /** Like {@link #complete}, without blocking the caller. */
        public CompletionStage<Boolean> completeAsync(Op... results) {
            return completion(store.async().when(), results).commit().thenApply(Result.TxnResult::succeeded);
        }

        private <R> Transaction<R> completion(Transaction<R> empty, Op... results) {
            return empty.and(stillHeld())
                    .then(Op.delete(Keys.key(item.key())), Op.delete(Keys.key(claim.key())))
                    .then(results);
        }

        /** Like {@link #close}, without blocking the caller. */
        public CompletionStage<Void> closeAsync() {
            return claim.closeAsync();
        }

        @Override
        public void close() {
            claim.close();
        }
    }

    private static final int LOOK_AHEAD = 100;
    private static final AtomicLong CLAIMS = new AtomicLong();

    private final Store store;
    private final Session session;
    private final WaitQueue waitQueue;
    private final String path;
    private final String counter;
    private final String items;
    private final String claims;

    /** Refers to the queue at {@code path}. */
    public DistributedQueue(Store store, Session session, String path) {
        this.store = store;
        this.session = session;
        this.waitQueue = new WaitQueue(store, session);
        this.path = requireNonNull(path, "path");
        this.counter = path + "/last";
        this.items = path + "/items/";
        this.claims = path + "/claims/";
    }

    /** Adds an item at the end. */
    public void put(Bytes value) {
        var last = store.get(counter);
        while (true) {
            long number = last.map(KeyValue::asLong).orElse(0L) + 1;
            var added = store.when(Keys.key(counter)
                            .hasModRevision(last.map(KeyValue::modRevision).orElse(0L)))
                    .then(
                            Op.put(counter, Long.toString(number)),
                            Op.put(Bytes.of(items + "%016x".formatted(number)), value))
                    .otherwise(Op.get(counter))
                    .commit();
            if (added.succeeded()) return;
            last = added.getResult(0).first();
        }
    }

    /** Waits for an unclaimed item and claims it; empty on a timeout. */
    public Optional<Item> take(Duration timeout) throws InterruptedException {
        long deadline = WaitQueue.deadline(timeout);
        try {
            while (true) {
                var seen = store.when()
                        .then(
                                Op.get(Keys.prefix(claims)).keysOnly(),
                                Op.get(Keys.prefix(items)).keysOnly().limit(LOOK_AHEAD + countClaims()))
                        .commit();
                var taken = new HashSet<String>();
                for (var claim : seen.getResult(0).keyValues()) taken.add(name(claim, claims));
                var free = seen.getResult(1).keyValues().stream()
                        .filter(item -> !taken.contains(name(item, items)))
                        .findFirst();
                if (free.isPresent()) {
                    var item = claim(free.get());
                    if (item.isPresent()) return item;
                } else if (!waitQueue.awaitChange(
                        Keys.prefix(path + "/"), seen.revision() + 1, this::mayFreeAnItem, deadline)) {
                    return Optional.empty();
                }
            }
        } catch (StoreException e) {
            throw waitQueue.translate(e);
        }
    }

    /**
     * Waits for an unclaimed item and claims it, without blocking the caller. Cancelling the future ends the wait, and
     * releases an item that was claimed at that moment. The future fails with {@link SessionLostException} if the
     * session is lost while waiting. Before Java 21, each wait occupies a platform thread.
     */
    public CompletableFuture<Item> takeAsync() {
        return Background.start(() -> take(WaitQueue.FOREVER).orElseThrow(SessionLostException::new), Item::close);
    }

    private long countClaims() {
        return store.get(Op.get(Keys.prefix(claims)).countOnly()).count();
    }

    private static String name(KeyValue item, String prefix) {
        return item.key().toString().substring(prefix.length());
    }

    /** @param item has no value, which is read together with the claim */
    private Optional<Item> claim(KeyValue item) {
        var readItem = Op.get(Keys.key(item.key()));
        var key = Bytes.of(claims + name(item, items));
        var claimId = Bytes.of(Long.toHexString(session.lease()) + "-" + CLAIMS.incrementAndGet());
        Result.TxnResult claimed;
        try {
            claimed = store.when(Keys.key(key).isAbsent(), Keys.key(item.key()).hasModRevision(item.modRevision()))
                    .then(readItem, Op.put(key, claimId).withSession(session))
                    .otherwise(readItem, Op.get(Keys.key(key)))
                    .idempotent()
                    .commit();
        } catch (StoreException e) {
            LockHandle.deleteLater(store, session, Keys.key(key).hasValue(claimId));
            throw e;
        }
        var found = claimed.getResult(0).first();
        if (claimed.succeeded()) {
            return found.map(whole -> new Item(store, new LockHandle(store, session, key, claimed.revision()), whole));
        }
        return claimed.getResult(1)
                .first()
                .filter(claim ->
                        claim.value().equals(claimId)) // an earlier attempt claimed it, but the response was lost
                .flatMap(claim -> found.map(
                        whole -> new Item(store, new LockHandle(store, session, key, claim.createRevision()), whole)));
    }

    private boolean mayFreeAnItem(Change change) {
        return change.deleted() == change.key().startsWith(Bytes.of(claims));
    }
}
