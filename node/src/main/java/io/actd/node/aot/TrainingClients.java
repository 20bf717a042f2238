package io.actd.node.aot;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcStream;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;

/**
 * The part of the training that comes from programs other than Kubernetes: leases, locks, short streams, bulk reads and
 * writes, JSON, probes and scrapes.
 */
final class TrainingClients {
    private static final int CALLS = 64;
    private static final int IN_FLIGHT = 16;
    private static final int BULK_TXNS = 10;
    private static final int PUTS_PER_TXN = 100;
    private static final int LARGE_VALUE_BYTES = 200_000;
    private static final String BULK = "bulk/";
    private static final String BULK_END = "bulk0";

    private final TrainingMember member;
    private final ByteString value;
    private final ByteString largeValue;

    TrainingClients(TrainingMember member) {
        this.member = member;
        this.largeValue = TrainingWorkload.randomBytes(LARGE_VALUE_BYTES);
        this.value = largeValue.substring(0, 200);
    }

    /** Runs one round of all these calls, on a new connection. */
    void runRound() throws IOException {
        try (var client = member.connectLikeGo()) {
            long lease = useLeases(client);
            useLocks(client, lease);
            openStreams(client, WatchGrpc.getWatchMethod(), number -> watch(range("idle/" + number), 0));
            long revision = writeInBulk(client);
            readInBulk(client, revision);
            useHttp();
            client.callMany(MaintenanceGrpc.getStatusMethod(), any -> StatusRequest.getDefaultInstance(), CALLS, 4);
            var members = MemberListRequest.newBuilder().setLinearizable(true).build();
            client.callMany(ClusterGrpc.getMemberListMethod(), any -> members, CALLS, 4);
            var delete =
                    DeleteRangeRequest.newBuilder().setKey(copyFromUtf8(BULK)).setRangeEnd(copyFromUtf8(BULK_END));
            client.call(KVGrpc.getDeleteRangeMethod(), delete.build());
            client.call(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(lease).build());
        }
        for (int i = 0; i < IN_FLIGHT; i++) {
            try (var brief = member.connectLikeGo()) {
                brief.call(KVGrpc.getRangeMethod(), range("small/" + i).build());
            }
        }
    }

    /** Grants, renews and revokes leases. Returns one that is left. */
    private long useLeases(RpcClient client) {
        var grant = LeaseGrantRequest.newBuilder().setTTL(60);
        long id = client.call(LeaseGrpc.getLeaseGrantMethod(), grant.build()).getID();
        client.callMany(
                LeaseGrpc.getLeaseGrantMethod(),
                number -> grant.setID(number + 1L).build(),
                CALLS,
                IN_FLIGHT);
        client.callMany(
                LeaseGrpc.getLeaseRevokeMethod(),
                number -> LeaseRevokeRequest.newBuilder().setID(number + 1L).build(),
                CALLS,
                IN_FLIGHT);
        var timeToLive = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        client.callMany(LeaseGrpc.getLeaseTimeToLiveMethod(), any -> timeToLive, CALLS, IN_FLIGHT);
        var keepAlive = LeaseKeepAliveRequest.newBuilder().setID(id).build();
        openStreams(client, LeaseGrpc.getLeaseKeepAliveMethod(), any -> keepAlive);
        try (var renewals = client.stream(LeaseGrpc.getLeaseKeepAliveMethod(), "hasleader", "true")) {
            for (int i = 1; i <= CALLS; i++) renewals.send(keepAlive, i == CALLS);
            while (renewals.next(Long.MAX_VALUE) != null) {}
        }
        return id;
    }

    /** Opens streams, and cancels each after its first response. */
    private static <Q, R> void openStreams(RpcClient client, MethodDescriptor<Q, R> method, IntFunction<Q> request) {
        for (int opened = 0; opened < CALLS; ) {
            var streams = new ArrayList<RpcStream<Q, R>>();
            while (streams.size() < IN_FLIGHT) {
                streams.add(client.stream(method));
                streams.getLast().send(request.apply(opened++), false);
            }
            for (var stream : streams) {
                try (stream) {
                    stream.next(Long.MAX_VALUE);
                }
            }
        }
    }

    /** Queues for a lock as etcd's Go client does, and then lets each caller watch its predecessor leave. */
    private void useLocks(RpcClient client, long lease) {
        var owner = range("lock/")
                .setRangeEnd(copyFromUtf8("lock0"))
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setLimit(1);
        var first = owner.clone().setSortOrder(RangeRequest.SortOrder.ASCEND);
        IntFunction<TxnRequest> enqueue = number -> TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(copyFromUtf8("lock/" + number))
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(copyFromUtf8("lock/" + number))
                                .setLease(lease)))
                .addSuccess(RequestOp.newBuilder().setRequestRange(first))
                .addFailure(RequestOp.newBuilder().setRequestRange(first))
                .build();
        long revision = client.callMany(KVGrpc.getTxnMethod(), enqueue, IN_FLIGHT, 4)
                .getHeader()
                .getRevision();
        owner.setSortOrder(RangeRequest.SortOrder.DESCEND).setMaxCreateRevision(revision);
        try (var deletions = client.stream(WatchGrpc.getWatchMethod(), "hasleader", "true")) {
            for (int number = 0; number < IN_FLIGHT; number++) {
                var key = range("lock/" + number);
                revision = client.call(KVGrpc.getRangeMethod(), owner.build())
                        .getHeader()
                        .getRevision();
                deletions.send(watch(key, revision), false);
                long id = Objects.requireNonNull(deletions.next(Long.MAX_VALUE)).getWatchId();
                client.call(
                        KVGrpc.getDeleteRangeMethod(),
                        DeleteRangeRequest.newBuilder().setKey(key.getKey()).build());
                deletions.next(Long.MAX_VALUE);
                var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
                deletions.send(
                        WatchRequest.newBuilder().setCancelRequest(cancel).build(), false);
                while (!Objects.requireNonNull(deletions.next(Long.MAX_VALUE)).getCanceled()) {}
            }
        }
    }

    /** Writes many small values and a few large ones. Returns the revision of the first. */
    private long writeInBulk(RpcClient client) {
        var large = PutRequest.newBuilder()
                .setKey(copyFromUtf8("large"))
                .setValue(largeValue)
                .build();
        long revision = client.callMany(KVGrpc.getPutMethod(), any -> large, 4, 2)
                .getHeader()
                .getRevision();
        client.callMany(KVGrpc.getTxnMethod(), this::manyPuts, BULK_TXNS, 2);
        return revision + 1;
    }

    private TxnRequest manyPuts(int number) {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < PUTS_PER_TXN; i++) {
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(copyFromUtf8(BULK + i + "/" + number))
                    .setValue(value);
        }
        return txn.build();
    }

    private void readInBulk(RpcClient client, long firstRevision) {
        var all = range(BULK).setRangeEnd(copyFromUtf8(BULK_END));
        var reads = List.of(
                range("large"),
                all,
                all.clone().setCountOnly(true),
                all.clone().setKeysOnly(true),
                all.clone()
                        .setSortTarget(RangeRequest.SortTarget.MOD)
                        .setSortOrder(RangeRequest.SortOrder.DESCEND)
                        .setLimit(1));
        for (var read : reads) client.callMany(KVGrpc.getRangeMethod(), any -> read.build(), 2, 2);
        for (int inFlight : new int[] {1, IN_FLIGHT}) {
            client.callMany(
                    KVGrpc.getRangeMethod(),
                    number -> range(BULK + number + "/0")
                            .setSerializable(number % 2 == 0)
                            .build(),
                    CALLS,
                    inFlight);
        }
        try (var history = client.stream(WatchGrpc.getWatchMethod())) {
            history.send(watch(all, firstRevision), false);
            for (int events = 0; events < BULK_TXNS * PUTS_PER_TXN; ) {
                events += Objects.requireNonNull(history.next(Long.MAX_VALUE)).getEventsCount();
            }
        }
    }

    private void useHttp() throws IOException {
        var key = "\"key\":\"" + base64(copyFromUtf8(BULK)) + "\"";
        for (int i = 0; i < IN_FLIGHT; i++) {
            member.fetch("/v3/kv/put", "{" + key + ",\"value\":\"" + base64(value) + "\"}");
            member.fetch("/v3/kv/range", "{" + key + "}");
            member.fetch("/health", "");
        }
        member.fetch("/v3/kv/range", "{" + key + ",\"range_end\":\"" + base64(copyFromUtf8(BULK_END)) + "\"}");
        for (var path : List.of("/livez", "/readyz", "/metrics")) member.fetch(path, "");
    }

    private static String base64(ByteString bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    private static RangeRequest.Builder range(String key) {
        return RangeRequest.newBuilder().setKey(copyFromUtf8(key));
    }

    private static WatchRequest watch(RangeRequest.Builder keys, long startRevision) {
        var create = WatchCreateRequest.newBuilder()
                .setKey(keys.getKey())
                .setRangeEnd(keys.getRangeEnd())
                .setStartRevision(startRevision);
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }
}
