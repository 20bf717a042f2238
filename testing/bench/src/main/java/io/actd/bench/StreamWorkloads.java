package io.actd.bench;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Workloads on long-lived streams: watch fan-out and lease keep-alives. */
final class StreamWorkloads {

    private StreamWorkloads() {}

    /**
     * Puts a key that all watchers watch, and puts it again when the last watcher has the event. Counts delivered events and
     * measures the time from the put to each delivery.
     */
    record FanOut(String name, int watchers) implements Workload {
        @Override
        public Sample run(ServerUnderTest target, int seconds) throws Exception {
            var key = ByteString.copyFromUtf8("fan-out");
            var latencies = new Latencies();
            try (var client = target.client(4)) {
                var created = new CountDownLatch(watchers);
                var round = new Round();
                for (int i = 0; i < watchers; i++) {
                    var call = client.open(i, WatchGrpc.getWatchMethod(), new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(WatchResponse message) {
                            if (message.getCreated()) created.countDown();
                            if (message.getEventsCount() > 0) round.delivered(latencies, message.getEventsCount());
                        }
                    });
                    call.sendMessage(WatchRequest.newBuilder()
                            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                            .build());
                }
                if (!created.await(60, TimeUnit.SECONDS)) throw new IllegalStateException("watches were not created");
                var put = PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFrom(new byte[256]))
                        .build();
                double cpuBefore = target.cpuSeconds();
                long startNanos = System.nanoTime();
                long until = startNanos + seconds * 1_000_000_000L;
                while (System.nanoTime() < until) {
                    var all = round.begin(watchers);
                    client.send(0, KVGrpc.getPutMethod(), put, (response, status) -> {});
                    all.get(30, TimeUnit.SECONDS);
                }
                return latencies.sample(
                        (System.nanoTime() - startNanos) / 1e9, target.cpuSeconds() - cpuBefore, target, 0);
            }
        }

        private static final class Round {
            private volatile long startNanos;
            private final AtomicLong missing = new AtomicLong();
            private volatile CompletableFuture<Void> all = new CompletableFuture<>();

            CompletableFuture<Void> begin(int watchers) {
                all = new CompletableFuture<>();
                missing.set(watchers);
                startNanos = System.nanoTime();
                return all;
            }

            void delivered(Latencies latencies, int events) {
                for (int i = 0; i < events; i++) latencies.add(System.nanoTime() - startNanos);
                if (missing.addAndGet(-events) == 0) all.complete(null);
            }
        }
    }

    /** Renews each lease on its own stream, again as soon as the response arrives. */
    record KeepAlives(String name, int leases) implements Workload {
        @Override
        public Sample run(ServerUnderTest target, int seconds) throws Exception {
            var latencies = new Latencies();
            var failed = new AtomicLong();
            try (var client = target.client(4)) {
                var ids = new ArrayList<Long>();
                for (int i = 0; i < leases; i++) ids.add(Workloads.grant(client));
                double cpuBefore = target.cpuSeconds();
                long startNanos = System.nanoTime();
                long until = startNanos + seconds * 1_000_000_000L;
                var finished = new CountDownLatch(leases);
                for (int i = 0; i < leases; i++) {
                    var stream = new KeepAliveStream(ids.get(i), until, latencies, failed, finished);
                    stream.begin(client.open(i, LeaseGrpc.getLeaseKeepAliveMethod(), stream));
                }
                finished.await();
                return latencies.sample(
                        (System.nanoTime() - startNanos) / 1e9, target.cpuSeconds() - cpuBefore, target, failed.get());
            }
        }
    }

    private static final class KeepAliveStream extends ClientCall.Listener<LeaseKeepAliveResponse> {
        private final LeaseKeepAliveRequest request;
        private final long until;
        private final Latencies latencies;
        private final AtomicLong failed;
        private final CountDownLatch finished;
        private final CompletableFuture<ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> call =
                new CompletableFuture<>();
        private volatile long sentNanos;

        KeepAliveStream(long lease, long until, Latencies latencies, AtomicLong failed, CountDownLatch finished) {
            this.request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
            this.until = until;
            this.latencies = latencies;
            this.failed = failed;
            this.finished = finished;
        }

        void begin(ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> opened) {
            call.complete(opened);
            send(opened);
        }

        private void send(ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> open) {
            sentNanos = System.nanoTime();
            open.sendMessage(request);
        }

        @Override
        public void onMessage(LeaseKeepAliveResponse response) {
            long now = System.nanoTime();
            latencies.add(now - sentNanos);
            if (response.getTTL() <= 0) failed.incrementAndGet();
            if (now < until) send(call.join());
            else call.join().halfClose();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!status.isOk()) failed.incrementAndGet();
            finished.countDown();
        }
    }
}
