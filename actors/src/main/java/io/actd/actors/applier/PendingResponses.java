package io.actd.actors.applier;

import io.actd.actors.api.LogMemory;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.statemachine.CommandPayload;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for their commands to be applied locally, by request id. Bounded in number and bytes.
 * Thread-safe.
 */
public final class PendingResponses {

    private static final class PendingRequest {
        final ResponseCallback callback;
        final long receivedNanos;
        final long heldBytes;

        /** Null if the command must not be proposed again. */
        final @Nullable CommandPayload command;

        /** Term in which the command was submitted to the Raft core, 0 if it is not currently submitted. */
        volatile long term;

        /** An installed snapshot may contain the command's effect. */
        volatile boolean mayBeApplied;

        PendingRequest(
                ResponseCallback callback, long receivedNanos, long heldBytes, @Nullable CommandPayload command) {
            this.callback = callback;
            this.receivedNanos = receivedNanos;
            this.heldBytes = heldBytes;
            this.command = command;
        }
    }

    private final ConcurrentHashMap<Long, PendingRequest> byRequestId = new ConcurrentHashMap<>();
    private final AtomicInteger size = new AtomicInteger();
    private final int limit;
    private final MemoryBudgets.Share memory;

    /** Admits at most {@code limit} requests, whose commands count against {@link LogMemory#PROPOSALS}. */
    public PendingResponses(int limit, MemoryBudgets memory) {
        this.limit = limit;
        this.memory = memory.of(LogMemory.PROPOSALS);
    }

    /**
     * Registers a request. Returns false if the request or memory limit is reached.
     *
     * @param heldBytes memory that the command occupies until it is applied
     * @param command null unless it may be proposed again to any leader
     */
    public boolean add(
            long requestId,
            ResponseCallback callback,
            long nowNanos,
            long heldBytes,
            @Nullable CommandPayload command) {
        if (size.incrementAndGet() > limit || !memory.tryAcquire(heldBytes)) {
            size.decrementAndGet();
            return false;
        }
        byRequestId.put(requestId, new PendingRequest(callback, nowNanos, heldBytes, command));
        return true;
    }

    /** Completes this request if it is still pending, and returns whether it was. */
    public boolean complete(long requestId, Outcome outcome) {
        var callback = remove(requestId);
        if (callback != null) callback.complete(outcome);
        return callback != null;
    }

    /** Removes a request and returns its callback, which the caller must complete; null if it is not pending. */
    @Nullable
    ResponseCallback remove(long requestId) {
        var pending = byRequestId.remove(requestId);
        if (pending == null) return null;
        size.decrementAndGet();
        memory.release(pending.heldBytes);
        return pending.callback;
    }

    /**
     * Records that a command is about to be appended or sent to the leader of {@code term}. Returns false if that must
     * not happen, because its request has ended or is {@linkplain ResponseCallback#isAbandoned abandoned}.
     */
    public boolean trySubmit(long requestId, long term) {
        var pending = byRequestId.get(requestId);
        if (pending == null) return false;
        if (pending.callback.isAbandoned()) {
            complete(requestId, Outcome.failure(EtcdError.CANCELED));
            return false;
        }
        pending.term = term;
        return true;
    }

    /** Returns whether this request has ended, or nobody waits for it any more. */
    public boolean isAbandoned(long requestId) {
        var pending = byRequestId.get(requestId);
        return pending == null || pending.callback.isAbandoned();
    }

    /** Records that this command is no longer submitted to the Raft core. */
    public void markUnsubmitted(long requestId) {
        var pending = byRequestId.get(requestId);
        if (pending != null) pending.term = 0;
    }

    /** Returns whether this request is pending and its command was last submitted in {@code term}. */
    public boolean isProposedIn(long term, long requestId) {
        var pending = byRequestId.get(requestId);
        return pending != null && pending.term == term;
    }

    /** Returns the command of a pending request; null if it was registered without one. */
    @Nullable
    CommandPayload command(long requestId) {
        var pending = byRequestId.get(requestId);
        return pending == null ? null : pending.command;
    }

    /** Returns the command if {@link #isProposedIn} is true and it may be proposed again; otherwise null. */
    public @Nullable CommandPayload retryableCommand(long term, long requestId) {
        var pending = byRequestId.get(requestId);
        return pending != null && pending.term == term ? pending.command : null;
    }

    /**
     * Returns the commands that were lost with leaders of earlier terms and marks them as not submitted. Call it once
     * an entry of {@code term} is applied and all earlier entries are completed. Terms never decrease along the log, so
     * a command of an earlier term that is still pending can never be committed.
     */
    public List<CommandPayload> takeLostBefore(long term) {
        var lost = new TreeMap<Long, CommandPayload>();
        byRequestId.forEach((requestId, pending) -> {
            if (pending.command == null || pending.mayBeApplied || pending.term == 0 || pending.term >= term) return;
            pending.term = 0;
            lost.put(requestId, pending.command);
        });
        return List.copyOf(lost.values());
    }

    /**
     * Keeps the commands submitted up to {@code term} from being proposed to a later leader, because an installed
     * snapshot may contain their effects. They can still be resent to the same leader, which drops duplicates. Returns
     * their request ids.
     */
    List<Long> disableRetriesUpTo(long term) {
        var requestIds = new ArrayList<Long>();
        byRequestId.forEach((requestId, pending) -> {
            if (pending.term == 0 || pending.term > term) return;
            pending.mayBeApplied = true;
            requestIds.add(requestId);
        });
        return requestIds;
    }

    /**
     * Fails every request received before {@code cutoffNanos} and returns their number.
     *
     * @param error maps the time at which a request was received to its error
     */
    public int expire(long cutoffNanos, LongFunction<EtcdError> error) {
        int expired = 0;
        for (var waiting : byRequestId.entrySet()) {
            long receivedNanos = waiting.getValue().receivedNanos;
            if (receivedNanos - cutoffNanos < 0) {
                complete(waiting.getKey(), Outcome.failure(error.apply(receivedNanos)));
                expired++;
            }
        }
        return expired;
    }

    /** Fails this request if it was received before {@code cutoffNanos}. Returns true if it is no longer pending. */
    public boolean expire(long requestId, long cutoffNanos, EtcdError error) {
        var waiting = byRequestId.get(requestId);
        if (waiting != null && waiting.receivedNanos - cutoffNanos >= 0) return false;
        complete(requestId, Outcome.failure(error));
        return true;
    }

    /** Fails every pending request with this error. */
    public void rejectAll(EtcdError error) {
        for (var requestId : byRequestId.keySet()) complete(requestId, Outcome.failure(error));
    }

    /** Returns the number of pending requests. */
    public int size() {
        return size.get();
    }
}
