package io.actd.grpc.concurrency;

import static io.actd.grpc.call.Permission.CHECKED_LATER;

import io.actd.grpc.call.Requires;
import io.actd.grpc.call.UnaryCall;
import io.actd.protocol.lock.Lock;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.LockResponse;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.protocol.lock.UnlockResponse;
import java.util.concurrent.CompletionStage;

/** {@code v3lockpb.Lock} (spec locks.md). */
public final class LockService implements Lock {
    private final WaitQueues lines;

    /**
     * @param lines shared with the Election service
     */
    public LockService(WaitQueues lines) {
        this.lines = lines;
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<LockResponse> lock(LockRequest request) {
        return LockWaiter.await(lines, request.getName(), request.getLease(), null, UnaryCall.current())
                .thenApply(won -> LockResponse.newBuilder()
                        .setHeader(won.now())
                        .setKey(won.place().key())
                        .build());
    }

    /** Any caller that knows the key may unlock it (spec LK-9). */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<UnlockResponse> unlock(UnlockRequest request) {
        return lines.delete(request.getKey(), UnaryCall.current().caller())
                .thenApply(deleted -> UnlockResponse.newBuilder()
                        .setHeader(deleted.getHeader())
                        .build());
    }
}
