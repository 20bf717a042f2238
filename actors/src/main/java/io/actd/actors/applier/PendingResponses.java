package io.actd.actors.applier;

import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.state.Command;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The replies that wait until their commands are applied here, by request id. Limited in number and in bytes; thread-safe. */
public final class PendingResponses {
    private static final class PendingRequest {
        final ResponseCallback callback;
        final long receivedNanos;
        final long heldBytes;

        /** Null if the command must not be proposed again. */
        final @Nullable Command command;

        /** Term in which the command was handed to the Raft rules, 0 while it is not. */
        volatile long term;

        PendingRequest(ResponseCallback callback, long receivedNanos, long heldBytes, @Nullable Command command) {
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

    public PendingResponses(int limit, MemoryBudgets memory) {
        this.limit = limit;
        this.memory = memory.of(Budget.PROPOSALS);
    }

    /**
     * Keeps a reply until its command is applied. False if too many replies wait already, or their commands take too
     * much memory.
     *
     * @param heldBytes memory that the command takes until it is applied
     */
    public boolean add(long requestId, ResponseCallback callback, long nowNanos, long heldBytes) {
        return add(requestId, callback, nowNanos, heldBytes, null);
    }

    /** As {@link #add(long, Reply, long, long)}, for a command that any leader may put into the log. */
    public boolean add(
            long requestId, ResponseCallback callback, long nowNanos, long heldBytes, @Nullable Command command) {
        if (size.incrementAndGet() > limit || !memory.tryAcquire(heldBytes)) {
            size.decrementAndGet();
            return false;
        }
        byRequestId.put(requestId, new PendingRequest(callback, nowNanos, heldBytes, command));
        return true;
    }

    /** Answers this request, if it still waits here. */
    public void complete(long requestId, Outcome outcome) {
        var callback = remove(requestId);
        if (callback != null) callback.complete(outcome);
    }

    /** Returns the reply of a request that still waits here, which the caller must then complete; else null. */
    @Nullable
    ResponseCallback remove(long requestId) {
        var pending = byRequestId.remove(requestId);
        if (pending == null) return null;
        size.decrementAndGet();
        memory.release(pending.heldBytes);
        return pending.callback;
    }

    /** Notes the term in which this command was handed to the Raft rules; 0: it is not handed to them now. */
    public void setProposalTerm(long requestId, long term) {
        var pending = byRequestId.get(requestId);
        if (pending != null) pending.term = term;
    }

    /** Whether this request still waits, and its command was last handed to the Raft rules in that term. */
    public boolean isProposedIn(long term, long requestId) {
        var pending = byRequestId.get(requestId);
        return pending != null && pending.term == term;
    }

    /** The command, if {@link #isProposedIn} is true and it may be proposed again; else null. */
    public @Nullable Command retryableCommand(long term, long requestId) {
        var pending = byRequestId.get(requestId);
        return pending != null && pending.term == term ? pending.command : null;
    }

    /**
     * Returns the commands that were lost with leaders of earlier terms, to be proposed again. Call it when an entry of
     * this term is applied and everything before it is answered. Terms never decrease along the log, so a command of an
     * earlier term that still waits is in no valid log.
     */
    public List<Command> takeLostBefore(long term) {
        var lost = new TreeMap<Long, Command>();
        byRequestId.forEach((requestId, pending) -> {
            if (pending.command == null || pending.term == 0 || pending.term >= term) return;
            pending.term = 0;
            lost.put(requestId, pending.command);
        });
        return List.copyOf(lost.values());
    }

    /** Forbids proposing again the commands handed over up to this term: a store was installed that may contain them. */
    public void disableRetriesUpTo(long term) {
        byRequestId.replaceAll((requestId, pending) -> pending.term == 0 || pending.term > term
                ? pending
                : new PendingRequest(pending.callback, pending.receivedNanos, pending.heldBytes, null));
    }

    /**
     * Refuses every request made before {@code cutoffNanos}; returns how many.
     *
     * @param error gives the refusal for a request made at that time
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

    /** Refuses this request if it was made before {@code cutoffNanos}; true if it no longer waits. */
    public boolean expire(long requestId, long cutoffNanos, EtcdError error) {
        var waiting = byRequestId.get(requestId);
        if (waiting != null && waiting.receivedNanos - cutoffNanos >= 0) return false;
        complete(requestId, Outcome.failure(error));
        return true;
    }

    /** Refuses every request. */
    public void rejectAll(EtcdError error) {
        for (var requestId : byRequestId.keySet()) complete(requestId, Outcome.failure(error));
    }

    public int size() {
        return size.get();
    }
}
