package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Condition;
import io.actd.client.Op;
import io.actd.client.OutcomeUnknownException;
import io.actd.client.Result;
import io.actd.client.StoreUnavailableException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Commits the concurrent writes of different persistence IDs in one request. Each write is a nested transaction with
 * its own conditions, so a conflict fails only that write. Thread-safe.
 *
 * <p>A write waits only while other requests are in flight, and no more writes wait than fit in one request.
 */
final class GroupCommit {
    /** With fewer requests in flight, a write is sent at once. */
    private static final int BUSY_REQUESTS = 2;

    private record Write(EventBatch batch, CompletableFuture<Long> revision) {}

    private final AsyncStore store;
    private final JournalKeys keys;

    // This field and all below are guarded by this.
    private List<Write> waiting = new ArrayList<>();
    private long waitingBytes;
    private int mostOps;
    private int requests;

    GroupCommit(AsyncStore store, JournalKeys keys) {
        this.store = store;
        this.keys = keys;
    }

    /** Returns the revision of the write, or 0 if its conditions failed. An ID may have only one batch in progress. */
    CompletionStage<Long> commit(EventBatch batch) {
        var write = new Write(batch, new CompletableFuture<>());
        List<Write> full;
        synchronized (this) {
            // A nested transaction may have as many operations as its parent leaves.
            boolean fits = waiting.size() + 1 + Math.max(mostOps, batch.ops()) <= EventBatch.MAX_OPS
                    && waitingBytes + batch.bytes() <= EventBatch.MAX_BYTES;
            full = fits ? List.of() : takeWaiting();
            waiting.add(write);
            waitingBytes += batch.bytes();
            mostOps = Math.max(mostOps, batch.ops());
        }
        send(full);
        send(takeUnlessBusy());
        return write.revision;
    }

    private synchronized List<Write> takeUnlessBusy() {
        return requests < BUSY_REQUESTS ? takeWaiting() : List.of();
    }

    private synchronized List<Write> takeWaiting() {
        if (waiting.isEmpty()) return List.of();
        var group = waiting;
        waiting = new ArrayList<>();
        waitingBytes = 0;
        mostOps = 0;
        requests++;
        return group;
    }

    private void send(List<Write> group) {
        if (group.isEmpty()) return;
        request(group).whenComplete((done, failure) -> {
            synchronized (this) {
                requests--;
            }
            send(takeUnlessBusy());
        });
    }

    private CompletionStage<?> request(List<Write> group) {
        // A query reads the tag entries of one revision in the order of their keys, and their offsets must ascend.
        var sorted = group.stream()
                .sorted(Comparator.comparing(write -> write.batch.sortKey()))
                .toList();
        var positions = new HashMap<String, Integer>();
        var nested =
                sorted.stream().map(write -> write.batch.txn(keys, positions)).toList();
        // A single write may need all operations, so it is not nested.
        var txn = nested.size() == 1
                ? store.when(nested.get(0).conditions().toArray(Condition[]::new))
                        .then(nested.get(0).then().toArray(Op[]::new))
                : store.when().then(nested.toArray(Op[]::new));
        // The conditions of a first write hold again once its entity is deleted, so it must not be executed twice.
        if (group.stream().allMatch(write -> write.batch.previous() > 0)) txn = txn.idempotent();
        return txn.commit().whenComplete((done, failure) -> {
            for (int i = 0; i < sorted.size(); i++) {
                var write = sorted.get(i);
                if (failure == null) {
                    var result = sorted.size() == 1
                            ? done
                            : (Result.TxnResult) done.results().get(i);
                    write.revision.complete(result.succeeded() ? done.revision() : 0);
                } else if (sorted.size() == 1
                        || failure instanceof StoreUnavailableException
                        || failure instanceof OutcomeUnknownException) {
                    write.revision.completeExceptionally(failure);
                } else {
                    // The store may have rejected the group for its size, or for the quota or permissions of one ID.
                    request(List.of(write));
                }
            }
        });
    }
}
