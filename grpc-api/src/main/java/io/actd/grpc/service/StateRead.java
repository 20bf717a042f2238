package io.actd.grpc.service;

import io.actd.actors.api.ReadTask;
import io.actd.grpc.call.UnaryCall;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.util.function.Supplier;

/**
 * A read of the applied state whose outcome completes a call.
 *
 * @param latencyRecorder receives the duration of the read
 */
record StateRead(UnaryCall call, Supplier<Outcome> read, LatencyRecorder latencyRecorder)
        implements ReadTask, Runnable {
    /** Receives the time that a read took. */
    interface LatencyRecorder {
        void record(boolean success, long nanos);
    }

    /** A read whose time is not measured. */
    StateRead(UnaryCall call, Supplier<Outcome> read) {
        this(call, read, (success, nanos) -> {});
    }

    @Override
    public void run() {
        try {
            long startNanos = System.nanoTime();
            var outcome = read.get();
            latencyRecorder.record(outcome instanceof Outcome.Success, System.nanoTime() - startNanos);
            call.complete(outcome);
        } catch (RuntimeException e) {
            call.fail(e);
        }
    }

    @Override
    public void reject(EtcdError error) {
        call.reject(error);
    }
}
