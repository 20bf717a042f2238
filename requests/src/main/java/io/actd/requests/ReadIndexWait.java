package io.actd.requests;

import io.actd.actors.api.ReadTask;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.statemachine.operation.Operation.Consistency;
import java.util.function.Consumer;

/** Waits until this member has applied everything that was committed before (spec RG-1). */
final class ReadIndexWait implements ReadTask {
    private final Call call;
    private final Consistency consistency;
    private final Runnable onReady;
    private final Consumer<Throwable> onFailure;
    private final long startNanos;

    private ReadIndexWait(Call call, Consistency consistency, Runnable onReady, Consumer<Throwable> onFailure) {
        this.call = call;
        this.consistency = consistency;
        this.onReady = onReady;
        this.onFailure = onFailure;
        this.startNanos = call.nanoTime();
    }

    /** Calls one of the two actions, usually on an actor's thread. They must neither block nor throw. */
    static void start(Call call, Consistency consistency, Runnable onReady, Consumer<Throwable> onFailure) {
        call.member().linearizableRead(new ReadIndexWait(call, consistency, onReady, onFailure));
    }

    @Override
    public void run() {
        call.times().add(CallTimes.Phase.READ_INDEX, call.nanoTime() - startNanos);
        onReady.run();
    }

    @Override
    public void reject(EtcdError error) {

        call.times().add(CallTimes.Phase.READ_INDEX, call.nanoTime() - startNanos);
        boolean likeWrite = consistency == Consistency.REPLICATED
                && error == EtcdError.TIMEOUT
                && !call.member().status().hasLeader();
        onFailure.accept(new RequestException(likeWrite ? EtcdError.DEADLINE_EXCEEDED : error));
    }
}
