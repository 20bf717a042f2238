package io.actd.actors.raft;

import com.google.common.collect.Lists;
import io.actd.actors.api.ReadTask;
import io.actd.protocol.EtcdError;
import io.actd.raft.Effect;
import io.actd.raft.Event;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads that wait for their read index, or for that index to be committed. The Raft core knows each batch of reads by a
 * single id.
 */
final class ReadQueue {

    /** The batches that were submitted, by their ID. */
    private final Map<Long, List<RaftNode.Read>> pending = new HashMap<>();

    private final Set<Long> countedSlow = new HashSet<>();
    private List<RaftNode.Read> batched = new ArrayList<>();
    private long lastReadId;

    /** The pending batches whose read index is not committed yet, in the order in which they got it. */
    private final Queue<Effect.ReadReady> uncommitted = new ArrayDeque<>();

    /** Adds a read to the next batch. */
    void add(RaftNode.Read read) {
        batched.add(read);
    }

    boolean hasBatch() {
        return !batched.isEmpty();
    }

    /** Closes the batch, and returns the event that asks for its read index. */
    Event takeBatch() {
        pending.put(++lastReadId, batched);
        batched = new ArrayList<>(batched.size());
        return new Event.ReadIndex(lastReadId);
    }

    /** Makes a batch of one read, and returns its ID. */
    long addAlone(RaftNode.Read read) {
        pending.put(++lastReadId, Lists.newArrayList(read));
        return lastReadId;
    }

    /** Removes the matching reads from a batch, and returns their tasks. */
    List<ReadTask> takeMatching(long readId, Predicate<ReadTask> matches) {
        var taken = new ArrayList<ReadTask>();
        pending.computeIfPresent(readId, (id, batch) -> {
            batch.removeIf(read -> matches.test(read.task()) && taken.add(read.task()));
            return batch.isEmpty() ? null : batch;
        });
        return taken;
    }

    /** Keeps a batch until {@link #pollCommitted} returns it. */
    void awaitCommit(Effect.ReadReady ready) {
        if (pending.containsKey(ready.readId())) uncommitted.add(ready);
    }

    /** Returns the next batch whose read index has been committed; null if there is none. */
    Effect.@Nullable ReadReady pollCommitted(long commitIndex) {
        return !uncommitted.isEmpty() && uncommitted.element().readIndex() <= commitIndex ? uncommitted.remove() : null;
    }

    /** Retries the batches that wait for a commit, because the log of the next leader may end before their index. */
    void retryUncommitted() {
        while (!uncommitted.isEmpty()) onDropped(uncommitted.remove().readId());
    }

    /** Removes a batch whose read index is known and returns its tasks; empty if they have expired meanwhile. */
    List<ReadTask> takeReady(long readId) {
        var batch = pending.remove(readId);
        return batch == null ? List.of() : Lists.transform(batch, RaftNode.Read::task);
    }

    /** Retries a batch that the Raft core dropped with the next leader, whereas etcd fails it (spec RG-3). */
    void onDropped(long readId) {
        var batch = pending.remove(readId);
        if (batch != null) batched.addAll(batch);
    }

    /** Counts the batches received before {@code cutoffNanos}; each is counted only once. */
    int countSlow(long cutoffNanos) {
        countedSlow.retainAll(pending.keySet());
        int before = countedSlow.size();
        pending.forEach((id, batch) -> {
            if (batch.getFirst().receivedNanos() - cutoffNanos < 0) countedSlow.add(id);
        });
        return countedSlow.size() - before;
    }

    /** Fails the reads received before {@code cutoffNanos} and returns their number. */
    int expire(long cutoffNanos, EtcdError error) {
        int expired = 0;
        for (var batch : pending.values()) expired += expire(batch, cutoffNanos, error);
        pending.values().removeIf(List::isEmpty);
        uncommitted.removeIf(ready -> !pending.containsKey(ready.readId()));
        return expired + expire(batched, cutoffNanos, error);
    }

    private static int expire(List<RaftNode.Read> reads, long cutoffNanos, EtcdError error) {
        int before = reads.size();
        reads.removeIf(read -> {
            boolean late = read.receivedNanos() - cutoffNanos < 0;
            if (late) read.task().reject(error);
            return late;
        });
        return before - reads.size();
    }
}
