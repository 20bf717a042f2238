package io.actd.bench;

import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * Keeps a fixed number of requests in flight: sends the next request when an earlier one completes. Compacts the store
 * afterwards, so that large values do not fill it.
 *
 * @param request creates a request from its number, which is unique within the run
 */
record ClosedLoop<Q>(String name, MethodDescriptor<Q, ?> method, LongFunction<Q> request, int inFlight)
        implements Workload {
    @Override
    public Sample run(ServerUnderTest target, int seconds) throws Exception {
        try {
            return runWithoutCompaction(target, seconds);
        } finally {
            Workloads.compact(target);
        }
    }

    Sample runWithoutCompaction(ServerUnderTest target, int seconds) throws Exception {
        try (var measurement = new Measurement(target)) {
            return measurement.run(seconds, endNanos -> send(measurement, endNanos));
        }
    }

    private long send(Measurement measurement, long endNanos) throws InterruptedException {
        var permits = new Semaphore(inFlight);
        var failed = new AtomicLong();
        for (long number = 0; System.nanoTime() < endNanos; number++) {
            permits.acquire();
            long startNanos = System.nanoTime();
            var call = measurement.channel(number).newCall(method, CallOptions.DEFAULT);
            var response = ClientCalls.futureUnaryCall(call, request.apply(number));
            Runnable onDone = () -> {
                if (response.state() == Future.State.SUCCESS) measurement.completed(startNanos);
                else failed.incrementAndGet();
                permits.release();
            };
            response.addListener(onDone, Runnable::run);
        }
        permits.acquire(inFlight);
        return failed.get();
    }
}
