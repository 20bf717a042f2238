package io.actd.grpc.concurrency;

import com.google.protobuf.ByteString;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.UnaryCall;
import io.actd.grpc.limit.OpenCallBudget;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One caller in the wait queue of a lock or election, until its key is the oldest.
 *
 * <p>It waits only for its predecessor, the newest key that is older than its own (spec LK-5), so a release wakes one
 * caller however many wait. It also watches its own key, and fails as soon as that is deleted (spec LK-6). If a waiting
 * caller cancels or fails, its key is deleted (spec LK-8). A key that was the oldest from the start is kept: the client
 * may have retried its call, and hold the lock through that key.
 *
 * <p>A caller that has to wait counts against the {@link OpenCallBudget}.
 */
final class LockWaiter {
    /**
     * The caller's key in the queue.
     *
     * @param header the header of the transaction that found or created the key
     * @param value the previous value; null if the key is new
     */
    record Place(
            ByteString key,
            long createRevision,
            long lease,
            ResponseHeader header,
            @Nullable ByteString value) {}

    /**
     * The caller's key is the oldest in the queue.
     *
     * @param now the header of the read that confirmed it, or of the transaction if there was no older key to wait for
     */
    record Won(Place place, ResponseHeader now) {}

    private static final int SHORT_LINE = 64;

    /** Heap that a waiter and its watches use, apart from keys and values. */
    private static final long WAITER_BYTES = 6 << 10;

    private static final String SESSION_EXPIRED = "mutex: session is expired";

    private final WaitQueues lines;
    private final ByteString name;
    private final long valueBytes;
    private final UnaryCall call;
    private final OpenCallBudget.Reservation memory;
    private volatile String user = "";
    // Guarded by this.
    private @Nullable DeletionWatch older;
    private boolean over;

    private LockWaiter(WaitQueues lines, ByteString name, long valueBytes, UnaryCall call) {
        this.lines = lines;
        this.name = name;
        this.valueBytes = valueBytes;
        this.call = call;
        this.memory = lines.budget().open(call.caller());
    }

    /**
     * Joins the queue and waits until the caller's key is the oldest.
     *
     * @param lease 0 to grant a new lease
     * @param value the value for the caller's key, even if the key already exists; if null, an existing key keeps its
     *     value and a new key is empty
     */
    static CompletionStage<Won> await(
            WaitQueues lines, ByteString name, long lease, @Nullable ByteString value, UnaryCall call) {
        var turn = new LockWaiter(lines, name, value == null ? 0 : value.size(), call);
        return turn.come(lease, value, call.caller()).whenComplete((won, failure) -> turn.memory.close());
    }

    private CompletionStage<Won> come(long lease, @Nullable ByteString value, Caller caller) {
        return lines.user(caller)
                .thenCompose(known -> {
                    user = known;
                    return lines.lease(lease, caller);
                })
                .thenCompose(granted -> enter(granted, value == null ? ByteString.EMPTY : value, caller))
                .thenCompose(mine -> value == null || mine.value() == null || value.equals(mine.value())
                        ? CompletableFuture.completedStage(mine)
                        : proclaim(mine, value, caller))
                .thenCompose(this::waitInLine);
    }

    /** Runs on the applier's thread, which must not scan a long queue. */
    private CompletionStage<Won> waitInLine(Place mine) {
        var store = lines.member().state().store();
        long shortLine = (long) SHORT_LINE * MvccStore.MIN_KEY_COST_BYTES;
        if (store.readCost(WaitQueues.all(name), ReadRevision.of(store.revision()), 0, shortLine)
                        .bytes()
                <= shortLine) return waitForOlder(mine, false);
        return CompletableFuture.completedStage(mine)
                .thenComposeAsync(
                        same -> waitForOlder(mine, false), lines.member().blockingExecutor());
    }

    private CompletionStage<Place> enter(long lease, ByteString value, Caller caller) {
        var key = WaitQueues.key(name, lease);
        var all = WaitQueues.all(name);
        // The second range is only a permission check: a waiter must be allowed to read all keys of the queue.
        var txn = WaitQueues.ifCreatedAt(0, key)
                .addSuccess(WaitQueues.put(key, value, lease))
                .addFailure(range(RangeRequest.newBuilder().setKey(key)))
                .addFailure(range(RangeRequest.newBuilder()
                        .setKey(all.key())
                        .setRangeEnd(all.end())
                        .setCountOnly(true)));
        return lines.txn(txn, caller).thenApply(response -> placeOf(key, lease, response));
    }

    private static RequestOp range(RangeRequest.Builder range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    private static Place placeOf(ByteString key, long lease, TxnResponse response) {
        var header = response.getHeader();
        if (response.getSucceeded()) return new Place(key, header.getRevision(), lease, header, null);
        var pair = response.getResponses(0).getResponseRange().getKvs(0);
        return new Place(key, pair.getCreateRevision(), lease, header, pair.getValue());
    }

    private CompletionStage<Place> proclaim(Place mine, ByteString value, Caller caller) {
        var txn = WaitQueues.ifCreatedAt(mine.createRevision(), mine.key())
                .addSuccess(WaitQueues.put(mine.key(), value, mine.lease()));
        return lines.txn(txn, caller).thenApply(response -> {
            if (!response.getSucceeded()) throw WaitQueues.failure(ElectionService.NOT_LEADER);
            return mine;
        });
    }

    private CompletionStage<Won> waitForOlder(Place mine, boolean waited) {
        var before = lines.member().state().store().lastCreatedKey(WaitQueues.all(name), mine.createRevision());
        if (!exists(mine.key(), mine.createRevision())) throw WaitQueues.failure(SESSION_EXPIRED);
        if (before != null) {
            return deletion(mine, before)
                    .over()
                    .thenComposeAsync(
                            deleted -> waitForOlder(mine, true), lines.member().blockingExecutor());
        }
        return waited
                ? lines.get(mine.key(), user).thenApply(now -> {
                    // A key that was created at another revision is a new entry, at the tail of the queue.
                    boolean lost = now.getKvsCount() == 0 || now.getKvs(0).getCreateRevision() != mine.createRevision();
                    if (lost) throw WaitQueues.failure(SESSION_EXPIRED);
                    return new Won(mine, now.getHeader());
                })
                : CompletableFuture.completedStage(new Won(mine, mine.header()));
    }

    /** Whether the key exists and was created at that revision or earlier. */
    private boolean exists(ByteString key, long createdBy) {
        return lines.member().state().store().lastCreatedKey(KeyRange.of(key, ByteString.EMPTY), createdBy + 1) != null;
    }

    private synchronized DeletionWatch deletion(Place mine, ByteString before) {
        long revision = mine.createRevision();
        boolean firstWait = older == null;
        var previous = mine.value();
        // The name is held in the request and in the key, and each watch may copy its key.
        long keyBytes = 3L * name.size() + 2L * before.size();
        if (!memory.growTo(WAITER_BYTES + keyBytes + valueBytes + (previous == null ? 0 : previous.size()))) {
            // A key that existed before may belong to another call that still waits.
            if (firstWait && previous == null) lines.giveUp(mine.key(), revision, user);
            throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        }
        // Not earlier, because up to here the request has been charged as an ordinary call.
        if (firstWait) call.mayWait(() -> leave(mine));
        if (over) throw WaitQueues.failure("context canceled");
        older = new DeletionWatch(
                lines.watches().watchHub(),
                List.of(before, mine.key()),
                () -> exists(before, revision - 1) && exists(mine.key(), revision));
        return older;
    }

    private synchronized void leave(Place mine) {
        over = true;
        memory.close();
        if (older != null) older.close();
        lines.giveUp(mine.key(), mine.createRevision(), user);
    }
}
