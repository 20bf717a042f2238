package io.actd.actors.request;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.persistence.operation.Operation;
import io.actd.persistence.operation.Operation.Work;
import io.actd.persistence.operation.Query;
import io.actd.persistence.range.DeferredResponse;
import io.actd.persistence.state.kv.Range;
import io.actd.persistence.state.kv.ReadOnlyTxn;
import io.actd.protocol.RequestException;
import java.util.concurrent.CompletableFuture;

/** Executes authorized queries. Only a few cached records are read on the caller's thread, which may be an event loop. */
final class QueryRunner {
    private QueryRunner() {}

    static CompletableFuture<ResponseBody> run(Query query, Call call) {
        long startNanos = call.nanoTime();
        var permissions = call.permissions();
        Operation.Result result;
        try {
            result = call.member().state().read(state -> query.read(state, permissions)
                    .readIfCached());
        } catch (RequestException e) {
            record(call, false, startNanos);
            throw e;
        }
        if (call.permissions() != permissions) return run(query, call); // spec A-24
        var stored = result.deferred();
        if (stored != null) return call.processor().schedule(call, Work.of(stored), () -> read(stored, query, call));
        record(call, true, startNanos);
        return CompletableFuture.completedFuture(call.body(result.response()));
    }

    private static CompletableFuture<ResponseBody> read(DeferredResponse stored, Query query, Call call) {
        long startNanos = call.nanoTime();
        try {
            var body = stored.isSmall()
                    ? call.body(stored.readAll())
                    : StoredBody.of(stored.open(call.memory(MemoryBudgets.Budget.REPLIES)), call);
            record(call, true, startNanos);
            return CompletableFuture.completedFuture(body);
        } catch (ReadCompactedException | BackendClosedException whileQueued) {
            if (!stored.isOutdated(call.state().store())) throw whileQueued;
            return run(query, call);
        }
    }

    /** Sending a large response is not timed, because that depends on the client. */
    private static void record(Call call, boolean success, long startNanos) {
        long nanos = call.nanoTime() - startNanos;
        call.times().add(CallTimes.Phase.READ, nanos);
        if (call.operation instanceof Range || call.operation instanceof ReadOnlyTxn)
            call.processor().metrics().recordRange(success, nanos);
    }
}
