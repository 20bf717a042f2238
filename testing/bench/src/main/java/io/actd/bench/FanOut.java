package io.actd.bench;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Puts a key that all watchers watch, and puts it again when the last watcher has the event. Counts delivered events
 * and measures the time from the put to each delivery.
 */
record FanOut(String name, int watchers) implements Workload {
    private static final PutRequest PUT = Workloads.put("f", 0);

    @Override
    public Sample run(ServerUnderTest target, int seconds) throws Exception {
        try (var measurement = new Measurement(target)) {
            var responses = new Phaser(watchers);
            var sentNanos = new AtomicLong();
            for (int i = 0; i < watchers; i++) {
                watch(measurement.channel(i), PUT.getKey(), response -> {
                    if (!response.getCreated()) measurement.completed(sentNanos.get());
                    responses.arrive();
                });
            }
            responses.awaitAdvanceInterruptibly(0, 1, TimeUnit.MINUTES);
            return measurement.run(seconds, endNanos -> {
                for (int phase = 1; System.nanoTime() < endNanos; phase++) {
                    sentNanos.set(System.nanoTime());
                    KVGrpc.newBlockingStub(measurement.channel(0)).put(PUT);
                    responses.awaitAdvanceInterruptibly(phase, 1, TimeUnit.MINUTES);
                }
                return 0;
            });
        }
    }

    /** Watches a key on a new stream, until the channel is shut down. */
    static void watch(ManagedChannel channel, ByteString key, Consumer<WatchResponse> onResponse) {
        var listener = new ClientCall.Listener<WatchResponse>() {
            @Override
            public void onMessage(WatchResponse response) {
                onResponse.accept(response);
            }
        };
        var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(listener, new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                .build());
    }
}
