package io.actd.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * An immutable transaction builder. Nothing is sent before {@link #commit}.
 *
 * @param <R> the type that {@link #commit} returns: the result, or a stage of it
 */
public final class Transaction<R> {
    /** Sends the transaction. */
    interface Commit<R> {
        R commit(Op.Txn txn, boolean idempotent, Duration timeout, int maxResponseBytes);
    }

    private final Op.Txn txn;
    private final boolean idempotent;
    private final Duration timeout;
    private final int maxResponseBytes;
    private final Commit<R> commit;

    Transaction(Op.Txn txn, boolean idempotent, Duration timeout, int maxResponseBytes, Commit<R> commit) {
        this.txn = txn;
        this.idempotent = idempotent;
        this.timeout = timeout;
        this.maxResponseBytes = maxResponseBytes;
        this.commit = commit;
    }

    static <R> Transaction<R> when(List<Condition> conditions, Duration timeout, Commit<R> commit) {
        return new Transaction<>(
                new Op.Txn(conditions, List.of(), List.of()), false, timeout, Integer.MAX_VALUE, commit);
    }

    private static <T> List<T> join(List<T> some, List<T> more) {
        var all = new ArrayList<>(some);
        all.addAll(more);
        return all;
    }

    private Transaction<R> with(List<Condition> conditions, List<Op> then, List<Op> otherwise) {
        return new Transaction<>(
                new Op.Txn(conditions, then, otherwise), idempotent, timeout, maxResponseBytes, commit);
    }

    /** Adds conditions, which must all hold as well. */
    public Transaction<R> and(Condition... more) {
        return with(join(txn.conditions(), List.of(more)), txn.then(), txn.otherwise());
    }

    /** Adds operations that run if all conditions hold. */
    public Transaction<R> then(Op... ops) {
        return with(txn.conditions(), join(txn.then(), List.of(ops)), txn.otherwise());
    }

    /** Adds operations that run if a condition fails. */
    public Transaction<R> otherwise(Op... ops) {
        return with(txn.conditions(), txn.then(), join(txn.otherwise(), List.of(ops)));
    }

    /**
     * Declares that executing the transaction twice is harmless. If a response is lost, the client then retries instead
     * of failing with {@link OutcomeUnknownException}. On the retry, the conditions may fail because the first attempt
     * was applied. Only useful with etcd: actd retries every transaction, and applies it once unless it is idempotent.
     *
     * <p>If the store rejects the retry, the call fails with {@link OutcomeUnknownException}. A missing lease is still
     * reported as {@link LeaseNotFoundException}, although the first attempt may have been applied.
     */
    public Transaction<R> idempotent() {
        return new Transaction<>(txn, true, timeout, maxResponseBytes, commit);
    }

    /** Overrides the client's timeout for this transaction. */
    public Transaction<R> withTimeout(Duration timeout) {
        return new Transaction<>(txn, idempotent, timeout, maxResponseBytes, commit);
    }

    /**
     * Limits the response of a read-only transaction to that many bytes. A larger one is not received, and the call
     * fails with the status {@code RESOURCE_EXHAUSTED}.
     *
     * @throws IllegalArgumentException if the limit is not positive
     */
    public Transaction<R> withMaxResponseBytes(int bytes) {
        if (bytes <= 0) throw new IllegalArgumentException("the limit must be positive: " + bytes);
        return new Transaction<>(txn, idempotent, timeout, bytes, commit);
    }

    /**
     * Sends the transaction.
     *
     * @throws IllegalArgumentException if its puts differ in their TTL, or only some have a sequential key, or if it
     *     writes and has a limit for its response
     */
    public R commit() {
        return commit.commit(txn, idempotent, timeout, maxResponseBytes);
    }
}
