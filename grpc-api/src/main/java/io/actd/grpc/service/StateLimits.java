package io.actd.grpc.service;

import io.actd.actors.api.ReadApi;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.state.HeapCost;
import io.actd.protocol.EtcdError;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps proposals from growing the replicated state beyond its part of the heap. The check must come before the log, because applying
 * an entry may not depend on a member's heap. Thread-safe.
 */
final class StateLimits {
    private final ReadApi member;
    private final AtomicLong pendingStateBytes = new AtomicLong();
    private final AtomicLong pendingAuthBytes = new AtomicLong();

    StateLimits(ReadApi member) {
        this.member = member;
    }

    /** Whether the applied state has capacity for this additional cost. */
    boolean fits(HeapCost cost) {
        return cost.bytes() == 0 || cost.bytes() <= freeBytes(cost);
    }

    /** Reserves capacity for a proposal until {@link #release}. Returns the error if there is none, otherwise null. */
    @Nullable
    EtcdError reserve(HeapCost cost) {
        if (!fits(cost)) return cost.budget() == Budget.STATE ? EtcdError.NO_SPACE : EtcdError.AUTH_STORE_FULL;
        long before = pending(cost).getAndAdd(cost.bytes());
        // All members propose at the same time, so each may use only its part of what is free.
        int members = member.state().members().all().size();
        if (before == 0 || (before + cost.bytes()) * members <= freeBytes(cost)) return null;
        release(cost);
        return EtcdError.TOO_MANY_REQUESTS;
    }

    void release(HeapCost cost) {
        pending(cost).addAndGet(-cost.bytes());
    }

    private long freeBytes(HeapCost cost) {
        var share = member.memory().of(cost.budget());
        return share.limitBytes() - share.usedBytes();
    }

    private AtomicLong pending(HeapCost cost) {
        return cost.budget() == Budget.STATE ? pendingStateBytes : pendingAuthBytes;
    }
}
