package io.actd.multijvm.cluster;

import static io.actd.multijvm.client.EtcdClient.bytes;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.client.ResponseLength;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.ArrayList;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;

/**
 * Valid requests whose data, response or number is far beyond the heap of a small member. One instance for each client.
 */
public final class LargeRequests {
    /** The keys of {@link #fillValues}: 160 MB together. */
    public static final int VALUES = 115;

    private static final ByteString VALUE = ByteString.copyFrom(new byte[1_400_000]);
    private static final int TXN_OPS = 128;
    /**
     * Errors by which a member protects itself, or which follow from overload and from the requests of other clients.
     */
    private static final Set<Status.Code> EXPECTED = Set.of(
            Status.Code.RESOURCE_EXHAUSTED,
            Status.Code.UNAVAILABLE,
            Status.Code.OUT_OF_RANGE,
            Status.Code.DEADLINE_EXCEEDED);

    private final EtcdClient client;
    private final RandomGenerator random;

    public LargeRequests(EtcdClient client, RandomGenerator random) {
        this.client = client;
        this.random = random;
    }

    /** Each kind of request by its name. None of them deletes the keys of {@link #fillValues}. */
    public Map<String, Runnable> kinds() {
        var kinds = new TreeMap<String, Runnable>();
        kinds.put("range", () -> send(1, i -> randomRange().build()));
        kinds.put(
                "sorted range",
                () -> send(2, i -> values().setSortTarget(RangeRequest.SortTarget.VALUE)
                        .setLimit(i)
                        .build()));
        kinds.put("unread ranges", () -> leaveUnread("etcdserverpb.KV/Range", 40, i -> values().build()));
        kinds.put("unread range streams", () -> leaveUnread("etcdserverpb.KV/RangeStream", 40, i -> values().build()));
        kinds.put(
                "unread snapshots",
                () -> leaveUnread("etcdserverpb.Maintenance/Snapshot", 40, i -> SnapshotRequest.getDefaultInstance()));
        kinds.put(
                "gets",
                () -> send(VALUES, i -> RangeRequest.newBuilder().setKey(key(i)).build()));
        kinds.put(
                "gets of long keys",
                () -> send(100, i -> RangeRequest.newBuilder().setKey(VALUE).build()));
        kinds.put(
                "txn of gets",
                () -> send(1, n -> txn(VALUES, i -> op(RangeRequest.newBuilder().setKey(key(i))))
                        .build()));
        kinds.put(
                "write txn of ranges",
                () -> send(1, n -> txn(TXN_OPS, i -> i == 0 ? op(put(bytes("small"))) : op(values()))
                        .build()));
        kinds.put(
                "txn with a range compare",
                () -> send(1, n -> txn(1, i -> op(put(bytes("small"))))
                        .addCompare(Compare.newBuilder()
                                .setKey(key(0))
                                .setRangeEnd(key(VALUES))
                                .setResult(Compare.CompareResult.GREATER))
                        .build()));
        kinds.put(
                "txn that keeps values",
                () -> send(1, n -> txn(VALUES, i -> op(put(key(i)).setIgnoreValue(true)))
                        .build()));
        kinds.put(
                "puts that keep values",
                () -> send(
                        VALUES,
                        i -> put(key(i)).setIgnoreValue(true).setPrevKv(true).build()));
        kinds.put(
                "nested txns",
                () -> send(20, n -> txn(
                                40,
                                i -> op(txn(
                                        40,
                                        j -> op(txn(
                                                9,
                                                k -> op(
                                                        RangeRequest.newBuilder()
                                                                .setKey(bytes("small"))))))))
                        .build()));
        kinds.put(
                "watches of long keys",
                () -> leaveUnread(
                        "etcdserverpb.Watch/Watch",
                        100,
                        i -> watch(WatchCreateRequest.newBuilder().setKey(VALUE))));
        kinds.put("watches of the history", () -> watchValues(2));
        kinds.put(
                "roles with long names",
                () -> send(100, i -> AuthRoleAddRequest.newBuilder()
                        .setName(random.nextLong() + "r".repeat(1_000_000))
                        .build()));
        kinds.put("txns with too many operations", () -> {
            var txn = txn(20, i -> op(RangeRequest.newBuilder().setKey(bytes("k"))));
            for (int depth = 0; depth < 3; depth++) {
                var inner = op(txn);
                txn = txn(21, i -> inner);
            }
            var request = txn.build();
            send(10, i -> request);
        });
        kinds.put("lease with many keys", this::revokeManyKeys);
        kinds.put("hash", () -> send(2, i -> HashKVRequest.getDefaultInstance()));
        return kinds;
    }

    private static ByteString key(int i) {
        return bytes("value/%03d".formatted(i));
    }

    private static RangeRequest.Builder values() {
        return RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(VALUES));
    }

    private RangeRequest.Builder randomRange() {
        return values().setKeysOnly(random.nextBoolean())
                .setSerializable(random.nextBoolean())
                .setMinModRevision(random.nextInt(2))
                .setSortOrder(RangeRequest.SortOrder.forNumber(random.nextInt(3)));
    }

    private static PutRequest.Builder put(ByteString key) {
        return PutRequest.newBuilder().setKey(key);
    }

    private static WatchRequest watch(WatchCreateRequest.Builder create) {
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }

    private static RequestOp op(Message.Builder request) {
        var op = RequestOp.newBuilder();
        switch (request) {
            case RangeRequest.Builder range -> op.setRequestRange(range);
            case PutRequest.Builder put -> op.setRequestPut(put);
            default -> op.setRequestTxn((TxnRequest.Builder) request);
        }
        return op.build();
    }

    private static TxnRequest.Builder txn(int ops, IntFunction<RequestOp> op) {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < ops; i++) txn.addSuccess(op.apply(i));
        return txn;
    }

    /** Stores the large values that the other requests read. */
    public void fillValues() {
        for (int i = 0; i < VALUES; i++) {
            var put = put(key(i)).setValue(VALUE).build();
            Await.retry("a large put", () -> client.call(KVGrpc.getPutMethod(), put));
        }
    }

    /** Deletes the large values, and returns the length in bytes of the response, which has them all. */
    public long deleteValues() {
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(key(0))
                .setRangeEnd(key(VALUES))
                .setPrevKv(true);
        return client.call(ResponseLength.of(KVGrpc.getDeleteRangeMethod()), delete.build());
    }

    /**
     * Opens watches with {@code prev_kv} on the large values, with and without {@code fragment}, and never reads them.
     */
    public void watchValues(long startRevision) {
        leaveUnread(
                "etcdserverpb.Watch/Watch",
                20,
                i -> watch(WatchCreateRequest.newBuilder()
                        .setKey(key(0))
                        .setRangeEnd(key(VALUES))
                        .setStartRevision(startRevision)
                        .setPrevKv(true)
                        .setFragment(i % 2 == 0)));
    }

    private void revokeManyKeys() {
        var grant = LeaseGrantRequest.newBuilder().setTTL(3600).build();
        long lease = Await.retry("a lease", () -> client.call(LeaseGrpc.getLeaseGrantMethod(), grant))
                .getID();
        var suffix = "k".repeat(random.nextInt(100));
        send(200, n -> txn(
                        TXN_OPS,
                        i -> op(put(bytes(lease + "/" + n + "/" + i + suffix)).setLease(lease)))
                .build());
        send(20, i -> LeaseTimeToLiveRequest.newBuilder()
                .setID(lease)
                .setKeys(true)
                .build());
        send(1, i -> LeaseRevokeRequest.newBuilder().setID(lease).build());
    }

    /** Sends this many requests at once and waits for their results. */
    private void send(int count, IntFunction<Message> request) {
        var responses = new ArrayList<ListenableFuture<Long>>();
        for (int i = 0; i < count; i++) {
            var message = request.apply(i);
            responses.add(client.send(method(rpcOf(message), message), message));
        }
        for (var response : responses) {
            try {
                response.get();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            } catch (ExecutionException e) {
                var status = Status.fromThrowable(e);
                boolean rejected = String.valueOf(status.getDescription()).startsWith("etcdserver: ");
                if (!rejected && !EXPECTED.contains(status.getCode())) throw new AssertionError(status.toString(), e);
            }
        }
    }

    private static String rpcOf(Message request) {
        for (var service : request.getDescriptorForType().getFile().getServices()) {
            for (var rpc : service.getMethods()) {
                if (rpc.getInputType().equals(request.getDescriptorForType())) {
                    return service.getFullName() + "/" + rpc.getName();
                }
            }
        }
        throw new IllegalArgumentException(request.getDescriptorForType().getFullName());
    }

    private static MethodDescriptor<Message, Long> method(String name, Message request) {
        var marshaller = ProtoUtils.marshaller(request.getDefaultInstanceForType());
        return ResponseLength.of(MethodDescriptor.newBuilder(marshaller, marshaller)
                .setType(MethodDescriptor.MethodType.UNKNOWN)
                .setFullMethodName(name)
                .build());
    }

    /** Starts this many calls and never reads their responses. They are cancelled with the connection. */
    private void leaveUnread(String rpc, int count, IntFunction<Message> request) {
        for (int i = 0; i < count; i++) {
            var message = request.apply(i);
            var call = client.channel().newCall(method(rpc, message), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            call.sendMessage(message);
            if (!(message instanceof WatchRequest)) call.halfClose();
        }
    }
}
