package io.actd.api.concurrency;

import static io.actd.api.call.Permission.CHECKED_LATER;

import io.actd.api.call.Call;
import io.actd.api.call.MethodTable;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.LockResponse;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.protocol.lock.UnlockResponse;

/** {@code v3lockpb.Lock} (spec locks.md). */
public final class LockService {
    private static final String SERVICE = "v3lockpb.Lock";

    private final Lines lines;

    public LockService(Lines lines) {
        this.lines = lines;
    }

    public void into(MethodTable table) {
        table.unary(SERVICE, "Lock", LockRequest.parser(), CHECKED_LATER, this::lock);
        table.unary(SERVICE, "Unlock", UnlockRequest.parser(), CHECKED_LATER, this::unlock);
    }

    private void lock(LockRequest request, Call call) {
        var turn = Turn.await(lines, request.getName(), request.getLease(), null, call);
        Lines.answer(call, turn.thenApply(won -> LockResponse.newBuilder()
                .setHeader(won.now())
                .setKey(won.place().key())
                .build()));
    }

    /** Any caller that knows the key may unlock it (spec LK-9). */
    private void unlock(UnlockRequest request, Call call) {
        Lines.answer(
                call, lines.delete(request.getKey(), call.caller()).thenApply(deleted -> UnlockResponse.newBuilder()
                        .setHeader(deleted.getHeader())
                        .build()));
    }
}
