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
    private final WaitQueues queues;

    /**
     * @param queues shared with the Election service
     */
    public LockService(WaitQueues queues) {
        this.queues = queues;
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<LockResponse> lock(LockRequest request) {
        return LockWaiter.await(queues, request.getName(), request.getLease(), null, UnaryCall.current())
                .thenApply(acquired -> LockResponse.newBuilder()
                        .setHeader(acquired.header())
                        .setKey(acquired.entry().key())
                        .build());
    }

    /** Any caller that knows the key may unlock it (spec LK-9). */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<UnlockResponse> unlock(UnlockRequest request) {
        return queues.delete(request.getKey(), UnaryCall.current().caller())
                .thenApply(deleted -> UnlockResponse.newBuilder()
                        .setHeader(deleted.getHeader())
                        .build());
    }
}
