package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.read.ReadCompactedException;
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
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * Executes an authorized query, and completes its call. A query finds its keys in the index first. If their records are
 * few and cached, it reads them on the same thread, which may be an event loop. Otherwise it reads them on a pool.
 */
record QueryRunner(Query query, Call call, CallSteps steps) {
    void start() {
        if (query instanceof Query.WithWorkingMemory) {
            var memory = new ReplyMemory(call);
            runWith(memory, () -> evaluate(memory));
        } else {
            evaluate(null);
        }
    }

    /** Runs a step, and repeats it on a pool when it gets the memory that it has lacked. */
    private void runWith(ReplyMemory memory, Runnable step) {
        var work = query.cost(call.state()).work();
        var ran = memory.run(work == Work.LOOKUP ? Work.READ : work, () -> {
            step.run();
            return Done.getInstance();
        });
        steps.after(ran, done -> {});
    }

    /**
     * Evaluates the query, and responds or goes on to read its records from the store.
     *
     * @param memory the working memory, or the memory for which an earlier attempt has waited; null if there is neither
     */
    @SuppressWarnings("ReferenceEquality")
    private void evaluate(@Nullable ReplyMemory memory) {
        long startNanos = call.nanoTime();
        var permissions = call.permissions();
        Operation.Result result;
        try {
            result = call.member().state().read(state -> read(state, permissions, memory)
                    .readIfCached());
        } catch (RequestException e) {
            record(false, startNanos);
            throw e;
        }
        var stored = result.deferred();
        if (call.permissions() != permissions) {
            evaluate(memory); // A user or a role has changed during the read (spec A-24).
        } else if (stored != null) {
            if (memory != null) memory.reservation().close();
            steps.runOn(Work.of(stored), () -> readRecords(stored));
        } else {
            record(true, startNanos);
            respond(result.response(), memory);
        }
    }

    private Operation.Result read(State state, Permissions caller, @Nullable ReplyMemory memory) {
        return memory != null && query instanceof Query.WithWorkingMemory large
                ? large.read(state, caller, memory.reservation())
                : query.read(state, caller);
    }

    private void respond(Message response, @Nullable ReplyMemory memory) {
        if (memory != null) steps.complete(memory.read(response.getSerializedSize(), () -> response));
        else if (ReplyMemory.isNeeded(call, response.getSerializedSize())) reserveAndRespond(response);
        else steps.complete(call.body(response));
    }

    /**
     * Reserves memory for a response, and responds. If there is no memory for the response, it is dropped, and the
     * query is evaluated again when there is some.
     */
    private void reserveAndRespond(Message response) {
        var memory = new ReplyMemory(call);
        var first = new AtomicReference<@Nullable Message>(response);
        runWith(memory, () -> {
            var known = first.getAndSet(null);
            if (known != null) respond(known, memory);
            else evaluate(memory);
        });
    }

    /** Reads a small response from the store, or prepares to stream a large one. Blocking I/O. */
    private void readRecords(DeferredResponse stored) {
        long startNanos = call.nanoTime();
        var work = Work.of(stored);
        var memory = new ReplyMemory(call);
        CompletableFuture<ResponseBody> read;
        try {
            read = stored.isSmall()
                    ? memory.run(work, () -> memory.read(stored.estimatedBytes(), stored::readAll))
                    : memory.stream(stored.open(memory.reservation()), work);
        } catch (ReadCompactedException | BackendClosedException e) {
            read = CompletableFuture.failedFuture(e);
        }
        if (!read.isCompletedExceptionally()) record(true, startNanos);
        read.whenComplete((body, failure) -> steps.run(() -> {
            if (failure == null) steps.complete(body);
            else if (isOutdated(stored, failure)) start();
            else steps.completeExceptionally(failure);
        }));
    }

    /** Returns whether a compaction or a snapshot has removed the records while the call was waiting for its turn. */
    private boolean isOutdated(DeferredResponse stored, Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return (cause instanceof ReadCompactedException || cause instanceof BackendClosedException)
                && stored.isOutdated(call.state().store());
    }

    /** Records the duration of the read. Sending a large response is not timed, because that depends on the client. */
    private void record(boolean success, long startNanos) {
        long nanos = call.nanoTime() - startNanos;
        call.times().add(CallContext.Phase.READ, nanos);
        if (query instanceof Range || query instanceof ReadOnlyTxn) {
            call.processor().metrics().recordRange(success, nanos);
        }
    }
}
