package io.actd.multijvm.fault;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.UncheckedExecutionException;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestSize;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Puts each key once, breaks the connection or kills the leader while a batch of puts is in flight, and retries those
 * without a response at another member. A key whose version is above 1 was written twice.
 */
final class ForcedRetries {
    private static final int RETRIES = TestSize.of(2_000, 10_000);
    private static final int BATCH = 1_000;
    private static final int ROUNDS_PER_KILL = 6;
    private static final int MAX_ROUNDS = 30;

    private final FaultCluster cluster;
    private final boolean withIds;
    private final Map<String, Long> acknowledged = new HashMap<>();
    private int writes;
    private int retried;
    private int kills;
    private long duplicates;

    ForcedRetries(FaultCluster cluster, boolean withIds) {
        this.cluster = cluster;
        this.withIds = withIds;
    }

    /** Returns the number of keys that were written twice. Without IDs, it continues until there is one. */
    long countDuplicates() throws Exception {
        int round = 0;
        for (; withIds ? retried < RETRIES : duplicates == 0 && round < MAX_ROUNDS; round++) round(round);
        System.out.printf(
                "%s IDs: %d puts, %d retried after %d kills and" + " %d broken connections, %d applied twice%n",
                withIds ? "with" : "without", writes, retried, kills, round - kills, duplicates);
        return duplicates;
    }

    private void round(int round) throws Exception {
        var members = cluster.members();
        var killed = round % ROUNDS_PER_KILL == 1 ? cluster.leader() : null;
        var first = killed != null ? killed : members.get(round % members.size());
        var second = members.get((members.indexOf(first) + 1) % members.size());
        // The key is also the request ID.
        var prefix = System.currentTimeMillis() + "-" + withIds + round;
        var keys = new ArrayList<String>();
        for (int i = 0; i < BATCH; i++) keys.add(prefix + "/" + i);
        writes += BATCH;

        var url = URI.create(first.config().clientUrl());
        try (var proxy = new TcpProxy(url.toString());
                var client = EtcdClient.connect(proxy.url().replace("http", url.getScheme()), Await.TIMEOUT)) {
            read(client, prefix); // connects
            var calls = send(client, keys);
            Futures.successfulAsList(List.of(calls.getFirst())).get();
            proxy.pause();
            if (killed != null) killed.kill();
            proxy.rejectConnections();
            proxy.resume();
            removeAcknowledged(keys, calls);
        }
        retried += keys.size();
        retry(second, keys, prefix);
        if (killed == null) return;
        kills++;
        killed.restart();
    }

    private void retry(ClusterMember member, List<String> keys, String prefix) {
        try (var client = EtcdClient.connect(member.config().clientUrl(), Await.TIMEOUT)) {
            Await.until("all retries succeed", () -> {
                removeAcknowledged(keys, send(client, keys));
                return keys.isEmpty();
            });
            var stored = read(client, prefix);
            assertEquals(BATCH, stored.size());
            for (var keyValue : stored) {
                if (keyValue.getVersion() > 1) {
                    duplicates++;
                } else {
                    assertEquals(
                            keyValue.getModRevision(),
                            acknowledged.get(keyValue.getKey().toStringUtf8()));
                }
            }
        }
    }

    private List<KeyValue> read(EtcdClient client, String prefix) {
        var range = RangeRequest.newBuilder()
                .setKey(bytes(prefix + "/"))
                .setRangeEnd(bytes(prefix + "0"))
                .build();
        return Await.pollSlowly("a read succeeds", () -> {
            try {
                return Optional.of(client.call(KVGrpc.getRangeMethod(), range).getKvsList());
            } catch (StatusRuntimeException e) {
                return Optional.empty(); // the leader is changing
            }
        });
    }

    private List<ListenableFuture<PutResponse>> send(EtcdClient client, List<String> keys) {
        var calls = new ArrayList<ListenableFuture<PutResponse>>();
        for (var key : keys) {
            var metadata = new Metadata();
            if (withIds) metadata.put(Metadata.Key.of(RequestId.HEADER, Metadata.ASCII_STRING_MARSHALLER), key);
            calls.add(KVGrpc.newFutureStub(client.channel())
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata))
                    .withDeadlineAfter(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .put(PutRequest.newBuilder().setKey(bytes(key)).build()));
        }
        return calls;
    }

    private void removeAcknowledged(List<String> keys, List<ListenableFuture<PutResponse>> calls) {
        for (int i = 0; i < calls.size(); i++) {
            try {
                acknowledged.put(
                        keys.get(i),
                        Futures.getUnchecked(calls.get(i)).getHeader().getRevision());
            } catch (UncheckedExecutionException e) {
                // The outcome is unknown, so the key stays in the list.
            }
        }
        keys.removeIf(acknowledged::containsKey);
    }
}
