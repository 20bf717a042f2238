package io.actd.requests.lock;

import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.election.LeaderRequest;
import io.actd.requests.Call;
import io.actd.requests.Limit;
import io.actd.requests.RpcException;
import io.actd.requests.Shared;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Operation;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One caller in the wait queue of a lock or election, until its key is the oldest.
 *
 * <p>It waits only for its predecessor, the newest key that is older than its own (spec LK-5), so a release wakes one
 * caller however many wait. It also watches its own key, and fails as soon as that is deleted (spec LK-6). If a waiting
 * caller cancels or fails, its key is deleted (spec LK-8).
 *
 * <p>That deletion may come late, when the client has repeated its call with the same lease and holds the lock through
 * the same key. A call that finds its key therefore writes it again, and a deletion requires that nobody has (spec
 * LK-11).
 *
 * <p>A caller that has to wait counts against the memory budget for open calls.
 */
final class LockWaiter {
    /**
     * The caller's key in the queue.
     *
     * @param modRevision the revision at which this call has written the key, or else the one that it has found
     * @param header the header of the transaction that found or created the key
     * @param value the previous value; null if the key is new
     */
    record QueueEntry(
            ByteString key,
            long createRevision,
            long modRevision,
            long lease,
            ResponseHeader header,
            @Nullable ByteString value) {
        boolean isNew() {
            return value == null;
        }

        QueueEntry writtenAt(long revision) {
            return new QueueEntry(key, createRevision, revision, lease, header, value);
        }
    }

    /**
     * The caller's key is the oldest in the queue.
     *
     * @param header the header of the read that confirmed it, or of the transaction if there was no older key to wait
     *     for
     */
    record Acquired(QueueEntry entry, ResponseHeader header) {}

    /** Heap that a waiter and its watches use, apart from keys and values. */
    private static final long WAITER_BYTES = 6 << 10;

    private static final String SESSION_EXPIRED = "mutex: session is expired";

    /**
     * The create revisions of the keys through which calls have recently acquired a lock at this member. No waiter can
     * delete such a key any more, so locking again needs no write, as in etcd (spec LK-4).
     */
    private static final Shared<Set<Long>> ACQUIRED = new Shared<>(processor -> Collections.newSetFromMap(
            CacheBuilder.newBuilder().maximumSize(4096).<Long, Boolean>build().asMap()));

    private final ByteString name;
    private final long valueBytes;
    private final Call call;
    private final MemoryBudgets.Reservation memory;
    /** Resolved at the start, because the token may expire while the caller waits. */
    private final AuthInfo user;
    // Guarded by this.
    private @Nullable DeletionWatch predecessorWatch;
    private boolean abandoned;
    private boolean acquired;

    private LockWaiter(ByteString name, long valueBytes, Call call) {

        this.name = name;
        this.valueBytes = valueBytes;
        this.call = call;
        this.memory = call.reserve(MemoryBudgets.Budget.LONG_LIVED, Limit.OPEN_CALLS);
        this.user = call.permissions().identity();
    }

    /**
     * Joins the queue and waits until the caller's key is the oldest.
     *
     * @param lease 0 to grant a new lease
     * @param value the value for the caller's key, even if the key already exists; if null, an existing key keeps its
     *     value and a new key is empty
     */
    static CompletionStage<Acquired> await(ByteString name, long lease, @Nullable ByteString value, Call call) {
        var waiter = new LockWaiter(name, value == null ? 0 : value.size(), call);
        return waiter.join(lease, value)
                .thenCompose(waiter::waitInQueue)
                .thenApply(waiter::onAcquired)
                .whenComplete((result, failure) -> waiter.memory.close());
    }

    private CompletionStage<QueueEntry> join(long lease, @Nullable ByteString value) {
        return WaitQueues.withLease(lease, call, granted -> call.execute(
                                enqueue(granted, value == null ? ByteString.EMPTY : value), TxnResponse.class)
                        .thenApply(response -> toEntry(WaitQueues.key(name, granted), granted, response)))
                .thenCompose(entry -> entry.isNew() ? CompletableFuture.completedStage(entry) : takeOver(entry, value));
    }

    /** Waits for the entry's turn. A long queue is scanned on a pool, because this runs on the applier's thread. */
    private CompletionStage<Acquired> waitInQueue(QueueEntry entry) {
        if (WaitQueues.isShort(name, call.state())) return waitForPredecessor(entry, false);
        return CompletableFuture.completedStage(entry)
                .thenComposeAsync(same -> waitForPredecessor(entry, false), call.executor(Operation.Work.CHUNK));
    }

    /** Returns the command that creates the key of a lease in the queue, or reads it if it exists. */
    private Txn enqueue(long lease, ByteString value) {
        var key = WaitQueues.key(name, lease);

        var txn = WaitQueues.putIfCreatedAt(0, key, value, lease).request().toBuilder();
        txn.addFailureBuilder().getRequestRangeBuilder().setKey(key);
        // Only a permission check in the log's order: a waiter must be allowed to read all keys of the queue.
        var all = WaitQueues.keyRange(name);
        txn.addFailureBuilder()
                .getRequestRangeBuilder()
                .setKey(all.key())
                .setRangeEnd(all.end())
                .setCountOnly(true);
        return new Txn(txn.build());
    }

    private static QueueEntry toEntry(ByteString key, long lease, TxnResponse response) {
        var header = response.getHeader();
        long revision = header.getRevision();
        if (response.getSucceeded()) return new QueueEntry(key, revision, revision, lease, header, null);
        var keyValue = response.getResponses(0).getResponseRange().getKvs(0);
        return new QueueEntry(
                key, keyValue.getCreateRevision(), keyValue.getModRevision(), lease, header, keyValue.getValue());
    }

    /** Writes a key that an earlier call has created. If that call has deleted it meanwhile, joins the queue again. */
    private CompletionStage<QueueEntry> takeOver(QueueEntry entry, @Nullable ByteString value) {
        Txn write;
        if (value != null && !value.equals(entry.value())) {
            write = WaitQueues.putIfCreatedAt(entry.createRevision(), entry.key(), value, entry.lease());
        } else if (ACQUIRED.get(call).contains(entry.createRevision())) {
            return CompletableFuture.completedStage(entry);
        } else {
            write = WaitQueues.touchIfCreatedAt(entry.createRevision(), entry.key());
        }
        return call.execute(write, TxnResponse.class)
                .thenCompose(response -> response.getSucceeded()
                        ? CompletableFuture.completedStage(
                                entry.writtenAt(response.getHeader().getRevision()))
                        : join(entry.lease(), value));
    }

    private synchronized Acquired onAcquired(Acquired result) {
        if (abandoned) throw WaitQueues.failure("context canceled");
        acquired = true;
        ACQUIRED.get(call).add(result.entry().createRevision());
        return result;
    }

    private CompletionStage<Acquired> waitForPredecessor(QueueEntry entry, boolean waited) {
        var predecessor =
                call.member().state().store().index().lastCreatedKey(WaitQueues.keyRange(name), entry.createRevision());
        if (!exists(entry.key(), entry.createRevision())) throw WaitQueues.failure(SESSION_EXPIRED);
        if (predecessor != null) {
            return watchPredecessor(entry, predecessor)
                    .deletion
                    .thenComposeAsync(deleted -> waitForPredecessor(entry, true), call.executor(Operation.Work.CHUNK));
        }
        EtcdError.PERMISSION_DENIED.throwIf(waited && !isStillPermitted(entry));
        return waited
                ? call.withoutToken()
                        .execute(
                                new Range(RangeRequest.newBuilder()
                                        .setKey(entry.key())
                                        .build()),
                                RangeResponse.class)
                        .thenApply(now -> {
                            // A key that was created at another revision is a new entry, at the tail of the queue.
                            boolean lost = now.getKvsCount() == 0
                                    || now.getKvs(0).getCreateRevision() != entry.createRevision();
                            if (lost) throw WaitQueues.failure(SESSION_EXPIRED);
                            return new Acquired(entry, now.getHeader());
                        })
                : CompletableFuture.completedStage(new Acquired(entry, entry.header()));
    }

    /** Returns whether the key exists and was created at that revision or earlier. */
    private boolean exists(ByteString key, long createdBy) {
        return call.member().state().store().index().lastCreatedKey(KeyRange.of(key, ByteString.EMPTY), createdBy + 1)
                != null;
    }

    private synchronized DeletionWatch watchPredecessor(QueueEntry entry, ByteString predecessor) {
        long revision = entry.createRevision();
        boolean firstWait = predecessorWatch == null;
        var previous = entry.value();
        // The name is held in the request and in the key, and each watch may copy its key.
        long keyBytes = 3L * name.size() + 2L * predecessor.size();
        if (!abandoned
                && !memory.tryGrowTo(WAITER_BYTES + keyBytes + valueBytes + (previous == null ? 0 : previous.size()))) {
            // A key that existed before may belong to another call that still waits.
            if (firstWait && entry.isNew()) deleteKey(entry);
            throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        }
        // Not earlier, because up to here the request has been charged as an ordinary call.
        if (firstWait) call.markBlocking(() -> abandon(entry));
        if (abandoned) throw WaitQueues.failure("context canceled");
        predecessorWatch = new DeletionWatch(
                call.member(),
                List.of(predecessor, entry.key()),
                () -> exists(predecessor, revision - 1) && exists(entry.key(), revision),
                () -> isStillPermitted(entry));
        return predecessorWatch;
    }

    /** Returns whether the caller may still read the queue and write its key. */
    private boolean isStillPermitted(QueueEntry entry) {
        var queue = LeaderRequest.newBuilder().setName(name).build();
        return call.isStillPermitted(new ElectionLeader(queue, false))
                && call.isStillPermitted(WaitQueues.withdraw(name, entry));
    }

    private synchronized void abandon(QueueEntry entry) {
        if (acquired) return;
        abandoned = true;
        memory.close();
        if (predecessorWatch != null) predecessorWatch.close();
        deleteKey(entry);
    }

    /**
     * Deletes the caller's key from the queue, without waiting for the result. If the user no longer has the
     * permission, the key expires with its lease.
     */
    private void deleteKey(QueueEntry entry) {
        call.cleanUp(user, WaitQueues.withdraw(name, entry));
    }
}
