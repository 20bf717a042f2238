package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.EtcdError;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.range.ResponseReader;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The memory for one response. A step that finds too little of it is repeated when there is enough. For one step at a
 * time.
 */
public final class ReplyMemory {
    private final Call call;
    private final MemoryBudgets.Reservation reservation;
    private final AtomicLong deniedBytes;

    /** Creates the memory of a call's response, without reserving any yet. */
    public ReplyMemory(Call call) {
        this.call = call;
        this.deniedBytes = new AtomicLong();
        this.reservation = call.memory(Budget.REPLIES).reserve(deniedBytes::set);
    }

    /** Returns the reservation that the steps grow. The result of a successful step owns it. */
    public MemoryBudgets.Reservation reservation() {
        return reservation;
    }

    /**
     * Runs a step on this thread. If it throws because the reservation was denied, the call waits for that memory
     * without holding any, and repeats the step on the pool for {@code work}. After any other failure the reservation
     * is closed.
     */
    public <T> CompletableFuture<T> run(Operation.Work work, Supplier<T> step) {
        boolean repeated = reservation.bytes() > 0;
        deniedBytes.set(0);
        try {
            return CompletableFuture.completedFuture(step.get());
        } catch (RuntimeException | StackOverflowError e) {
            long denied = deniedBytes.get();
            long maxBytes = reservation.limitBytes() / 4 * 3;
            if (denied == 0 || (repeated && denied > maxBytes)) {
                reservation.close();
                return CompletableFuture.failedFuture(e);
            }
            // A sort learns its size only as it reads, so it asks for more each time.
            long wanted = repeated ? Math.min(2 * denied, maxBytes) : denied;
            reservation.tryResize(0);
            return call.processor()
                    .scheduler()
                    .replies()
                    .await(call, call.memory(Budget.REPLIES), () -> reservation.tryResize(wanted))
                    .thenComposeAsync(reserved -> run(work, step), call.executor(work));
        }
    }

    /**
     * Returns whether a response in memory needs a reservation. A short one is left to its connection, unless the
     * connections could not hold one of its size for each pending call.
     */
    static boolean isNeeded(Call call, long bytes) {
        if (bytes <= Call.CALL_BYTES || call.isNested()) return false;
        var member = call.member().memory();
        var connections = member.of(Budget.CONNECTIONS);
        long pendingCalls = member.of(Budget.REQUESTS).usedBytes() / Call.CALL_BYTES;
        return bytes > MessageBody.UNCOUNTED_BYTES
                || connections.usedBytes() + pendingCalls * bytes > connections.limitBytes() / 4;
    }

    /**
     * Reserves memory for a response of about this size, with room for JSON's base64, and then reads it. Use it as a
     * step of {@link #run}.
     */
    ResponseBody read(long bytes, Supplier<Message> response) {
        EtcdError.TOO_MANY_REQUESTS.throwIf(isNeeded(call, bytes) && !reservation.tryGrowTo(bytes + bytes / 3));
        return new MessageBody(response.get(), reservation);
    }

    /**
     * Runs the steps that measure a large response. Takes ownership of the reader, which must have this reservation.
     */
    CompletableFuture<ResponseBody> stream(ResponseReader reader, Operation.Work work) {
        var result = new CompletableFuture<ResponseBody>();
        measure(reader, work, result);
        return result.whenComplete((body, failure) -> {
            if (failure != null) reader.close();
        });
    }

    /** Measures one range in each turn on the pool, and stops if the client has gone. */
    private void measure(ResponseReader reader, Operation.Work work, CompletableFuture<ResponseBody> result) {
        Supplier<Optional<ResponseBody>> step = () -> {
            if (!reader.measureNext()) return Optional.of(StoredBody.of(reader, call));
            EtcdError.CANCELED.throwIf(call.isAbandoned());
            return Optional.empty();
        };
        run(work, step).whenComplete((body, failure) -> {
            if (failure != null) result.completeExceptionally(failure);
            else if (body.isPresent()) result.complete(body.get());
            else call.executor(work).execute(() -> measure(reader, work, result));
        });
    }
}
