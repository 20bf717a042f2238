package io.actd.requests;

import io.actd.actors.api.ReadTask;
import io.actd.actors.dispatch.EventLoop;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.statemachine.operation.Operation.Consistency;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Waits until this member has applied everything that was committed before (spec RG-1). */
record ReadIndexWait(
        Call call, Consistency consistency, Runnable onReady, Consumer<Throwable> onFailure, long startNanos)
        implements ReadTask {

    /** Calls one of the two actions, on any thread. They must neither block nor throw. */
    static void start(Call call, Consistency consistency, Runnable onReady, Consumer<Throwable> onFailure) {
        call.member().linearizableRead(new ReadIndexWait(call, consistency, onReady, onFailure, call.nanoTime()));
    }

    @Override
    public void run() {
        call.times().add(CallContext.Phase.READ_INDEX, call.nanoTime() - startNanos);
        onReady.run();
    }

    @Override
    public void reject(EtcdError error) {
        call.times().add(CallContext.Phase.READ_INDEX, call.nanoTime() - startNanos);
        boolean likeWrite = consistency == Consistency.REPLICATED
                && error == EtcdError.TIMEOUT
                && !call.member().status().hasLeader();
        if (call.isWrite()) call.processor().metrics().recordFailedProposal();
        onFailure.accept(new RequestException(likeWrite ? EtcdError.DEADLINE_EXCEEDED : error));
    }

    @Override
    public @Nullable EventLoop eventLoop() {
        return call.caller().origin().eventLoop();
    }
}
