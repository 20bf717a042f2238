package io.actd.bench;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * Keeps a fixed number of requests in flight: sends the next request when an earlier one completes.
 *
 * @param request creates a request from its number, which is unique within the run
 */
record ClosedLoop<Q extends Message, A extends Message>(
        String name, MethodDescriptor<Q, A> method, LongFunction<Q> request, int connections, int inFlight)
        implements Workload {
    @Override
    public Sample run(ServerUnderTest target, int seconds) throws InterruptedException {
        try (var client = target.client(connections)) {
            for (int i = 0; i < connections; i++) client.connect(i);
            var run = new Run(client, System.nanoTime() + seconds * 1_000_000_000L);
            double cpuBefore = target.cpuSeconds();
            long startNanos = System.nanoTime();
            for (int i = 0; i < inFlight; i++) run.next();
            run.finished.await();
            double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
            double cpu = target.cpuSeconds() - cpuBefore;
            return run.latencies.sample(elapsedSeconds, cpu, target, run.failed.get());
        }
    }

    private final class Run {
        private final BenchClient client;
        private final long until;
        private final CountDownLatch finished = new CountDownLatch(inFlight);
        private final AtomicLong numbers = new AtomicLong();
        private final AtomicLong failed = new AtomicLong();
        private final Latencies latencies = new Latencies();

        private Run(BenchClient client, long until) {
            this.client = client;
            this.until = until;
        }

        private void next() {
            long startNanos = System.nanoTime();
            if (startNanos >= until) {
                finished.countDown();
                return;
            }
            long number = numbers.incrementAndGet();
            client.send((int) (number % connections), method, request.apply(number), (response, status) -> {
                if (response == null) failed.incrementAndGet();
                else latencies.add(System.nanoTime() - startNanos);
                next();
            });
        }
    }
}
