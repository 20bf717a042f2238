package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.protocol.RequestException;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Work;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Query;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.DeferredResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Executes authorized queries. Only a few cached records are read on the caller's thread, which may be an event loop. */
final class QueryRunner {
    private QueryRunner() {}

    static CompletableFuture<ResponseBody> run(Query query, Call call) {
        if (!(query instanceof Query.WithWorkingMemory)) return run(query, call, null);
        var memory = new ReplyMemory(call);
        return memory.run(query.cost(call.state()).work(), () -> run(query, call, memory))
                .thenCompose(Function.identity());
    }

    /** @param awaited the working memory, or that for which an earlier attempt has waited */
    private static CompletableFuture<ResponseBody> run(Query query, Call call, @Nullable ReplyMemory awaited) {
        long startNanos = call.nanoTime();
        var permissions = call.permissions();
        Operation.Result result;
        try {
            result = call.member().state().read(state -> evaluate(query, state, permissions, awaited)
                    .readIfCached());
        } catch (RequestException e) {
            record(call, false, startNanos);
            throw e;
        }
        if (call.permissions() != permissions) return run(query, call, awaited); // spec A-24
        var stored = result.deferred();
        if (stored != null) {
            if (awaited != null) awaited.reservation().close();
            var work = Work.of(stored);
            return call.processor().schedule(call, work, () -> read(stored, work, query, call));
        }
        record(call, true, startNanos);
        var response = result.response();
        if (awaited != null) return inMemory(response, awaited);
        return ReplyMemory.isNeeded(call, response.getSerializedSize())
                ? reserve(response, query, call)
                : CompletableFuture.completedFuture(call.body(response));
    }

    private static Operation.Result evaluate(
            Query query, State state, Permissions caller, @Nullable ReplyMemory memory) {
        return memory != null && query instanceof Query.WithWorkingMemory large
                ? large.read(state, caller, memory.reservation())
                : query.read(state, caller);
    }

    private static CompletableFuture<ResponseBody> inMemory(Message response, ReplyMemory memory) {
        return CompletableFuture.completedFuture(memory.read(response.getSerializedSize(), () -> response));
    }

    /** A response that finds no memory is dropped, and computed again when there is some. */
    private static CompletableFuture<ResponseBody> reserve(Message computed, Query query, Call call) {
        var memory = new ReplyMemory(call);
        var first = new AtomicReference<@Nullable Message>(computed);
        var work = query.cost(call.state()).work();
        return memory.run(work == Work.LOOKUP ? Work.READ : work, () -> {
                    var known = first.getAndSet(null);
                    return known != null ? inMemory(known, memory) : run(query, call, memory);
                })
                .thenCompose(Function.identity());
    }

    private static CompletableFuture<ResponseBody> read(DeferredResponse stored, Work work, Query query, Call call) {
        long startNanos = call.nanoTime();
        var memory = new ReplyMemory(call);
        CompletableFuture<ResponseBody> body;
        try {
            body = stored.isSmall()
                    ? memory.run(work, () -> memory.read(stored.estimatedBytes(), stored::readAll))
                    : memory.stream(stored.open(memory.reservation()), work);
        } catch (ReadCompactedException | BackendClosedException e) {
            body = CompletableFuture.failedFuture(e);
        }
        if (!body.isCompletedExceptionally()) record(call, true, startNanos);
        return body.exceptionallyCompose(failure -> {
            var cause = failure instanceof CompletionException ? failure.getCause() : failure;
            boolean whileQueued = (cause instanceof ReadCompactedException || cause instanceof BackendClosedException)
                    && stored.isOutdated(call.state().store());
            return whileQueued ? run(query, call) : CompletableFuture.failedFuture(failure);
        });
    }

    /** Sending a large response is not timed, because that depends on the client. */
    private static void record(Call call, boolean success, long startNanos) {
        long nanos = call.nanoTime() - startNanos;
        call.times().add(CallTimes.Phase.READ, nanos);
        if (call.operation instanceof Range || call.operation instanceof ReadOnlyTxn)
            call.processor().metrics().recordRange(success, nanos);
    }
}
