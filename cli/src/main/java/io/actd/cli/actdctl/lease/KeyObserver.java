package io.actd.cli.actdctl.lease;

import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.mvcc.KeyValue;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Notices that somebody has deleted the key of a lock or of a leader, or has revoked its lease. */
record KeyObserver(KeyValue key) {
    /** The key is also read this often, because a watch at a failed member may just be silent. */
    private static final Duration READ_INTERVAL = Duration.ofSeconds(2);

    private static final long RETRY_DELAY_MILLIS = 200;

    /** Blocks until the key is gone or the caller has {@code stopped}. Continues at the next member after a failure. */
    void awaitDeletion(RpcClient.Settings first, BooleanSupplier stopped) throws InterruptedException {
        var create = WatchCreateRequest.newBuilder().setKey(key.getKey());
        for (var settings = first; !stopped.getAsBoolean(); settings = settings.rotated()) {
            try (var client = new RpcClient(settings);
                    var watch = client.stream(WatchGrpc.getWatchMethod())) {
                watch.send(WatchRequest.newBuilder().setCreateRequest(create).build(), false);
                do {
                    watch.poll(READ_INTERVAL.toNanos()); // the first response confirms the watch
                } while (exists(client));
                return;
            } catch (RpcException | RpcClient.AuthenticationException e) {
                Thread.sleep(RETRY_DELAY_MILLIS);
            }
        }
    }

    private boolean exists(RpcClient client) {
        var request = RangeRequest.newBuilder().setKey(key.getKey()).build();
        return client.call(KVGrpc.getRangeMethod(), request, READ_INTERVAL).getKvsList().stream()
                .anyMatch(found -> found.getCreateRevision() == key.getCreateRevision());
    }
}
