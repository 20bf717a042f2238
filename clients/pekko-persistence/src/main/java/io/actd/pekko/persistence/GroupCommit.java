package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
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
 *
 * <p>If the mod revision of an entity's highest sequence number is known, its write compares that instead of the value.
 * A member has it in its index, whereas it must read a value from its store.
 */
final class GroupCommit {
    /** With fewer requests in flight, a write is sent at once. */
    private static final int BUSY_REQUESTS = 2;

    /** Enough for 512 writes of one event. The response stays within the 64 KiB that a member keeps for a retry. */
    private static final int MAX_GROUP_OPS = 2048;

    /**
     * A nested transaction may have as many operations as its parents leave of {@code --max-txn-ops}. The writes are
     * therefore nested in subgroups of this size: on two levels, their numbers multiply, while their shares only add
     * up.
     */
    private static final int SUBGROUP_WRITES = 32;

    /** @param modRevision that of the highest sequence number which the batch continues; 0 if it is not known */
    private record Write(EventBatch batch, long modRevision, CompletableFuture<Long> revision) {}

    private final AsyncStore store;
    private final JournalKeys keys;
    private final LastWrites lastWrites = new LastWrites();

    // This field and all below are guarded by this.
    private List<Write> waiting = new ArrayList<>();
    private long waitingBytes;
    private int waitingOps;
    private int mostOps;
    private int requests;

    GroupCommit(AsyncStore store, JournalKeys keys) {
        this.store = store;
        this.keys = keys;
    }

    /** Notes the highest sequence number that a recovery has read. */
    void recovered(String id, KeyValue highest) {
        lastWrites.put(id, new LastWrites.Write(JournalKeys.sequence(highest), highest.modRevision()));
    }

    /** Returns the revision of the write, or 0 if its conditions failed. An ID may have only one batch in progress. */
    CompletionStage<Long> commit(EventBatch batch) {
        var last = lastWrites.get(batch.id(), batch.previous());
        var write = new Write(batch, last == null ? 0 : last.modRevision(), new CompletableFuture<>());
        enqueue(write);
        return write.revision;
    }

    private void enqueue(Write write) {
        var batch = write.batch;
        List<Write> full;
        synchronized (this) {
            full = fits(batch) ? List.of() : takeWaiting();
            waiting.add(write);
            waitingBytes += batch.bytes();
            waitingOps += batch.ops();
            mostOps = Math.max(mostOps, batch.ops());
        }
        send(full);
        send(takeUnlessBusy());
    }

    private synchronized boolean fits(EventBatch batch) {
        int subgroups = waiting.size() / SUBGROUP_WRITES + 1;
        int largestSubgroup = Math.min(waiting.size() + 1, SUBGROUP_WRITES);
        return subgroups + largestSubgroup + Math.max(mostOps, batch.ops()) <= EventBatch.MAX_OPS
                && waitingOps + batch.ops() <= MAX_GROUP_OPS
                && waitingBytes + batch.bytes() <= EventBatch.MAX_BYTES;
    }

    private synchronized List<Write> takeUnlessBusy() {
        return requests < BUSY_REQUESTS ? takeWaiting() : List.of();
    }

    private synchronized List<Write> takeWaiting() {
        if (waiting.isEmpty()) return List.of();
        var group = waiting;
        waiting = new ArrayList<>();
        waitingBytes = 0;
        waitingOps = 0;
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
        var nested = sorted.stream()
                .map(write -> write.batch.txn(keys, write.modRevision, positions))
                .toList();
        // A single write may need all operations, so it is not nested.
        var txn = nested.size() == 1
                ? store.when(nested.get(0).conditions().toArray(Condition[]::new))
                        .then(nested.get(0).then().toArray(Op[]::new))
                : store.when().then(subgroups(nested));
        // The conditions of a first write hold again once its entity is deleted, so it must not be executed twice.
        if (group.stream().allMatch(write -> write.batch.previous() > 0)) txn = txn.idempotent();
        return txn.commit().whenComplete((done, failure) -> {
            for (int i = 0; i < sorted.size(); i++) {
                var write = sorted.get(i);
                if (failure == null) {
                    var result =
                            sorted.size() == 1 ? done : nested(nested(done, i / SUBGROUP_WRITES), i % SUBGROUP_WRITES);
                    onResult(write, result.succeeded(), done.revision());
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

    private static Op[] subgroups(List<Op.Txn> writes) {
        var subgroups = new ArrayList<Op>();
        for (int from = 0; from < writes.size(); from += SUBGROUP_WRITES) {
            var subgroup = writes.subList(from, Math.min(from + SUBGROUP_WRITES, writes.size()));
            subgroups.add(new Op.Txn(List.of(), List.copyOf(subgroup), List.of()));
        }
        return subgroups.toArray(Op[]::new);
    }

    private static Result.TxnResult nested(Result.TxnResult parent, int position) {
        return (Result.TxnResult) parent.results().get(position);
    }

    private void onResult(Write write, boolean succeeded, long revision) {
        var batch = write.batch;
        if (succeeded) {
            lastWrites.put(batch.id(), new LastWrites.Write(batch.lastWrite().last(), revision));
            write.revision.complete(revision);
        } else if (write.modRevision == 0) {
            write.revision.complete(0L);
        } else {
            // The key may have been written again with the same number, for example by an undo.
            lastWrites.remove(batch.id());
            enqueue(new Write(batch, 0, write.revision));
        }
    }
}
