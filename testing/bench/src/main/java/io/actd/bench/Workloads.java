package io.actd.bench;

import static io.actd.bench.ServerUnderTest.Members.ALL;
import static io.actd.bench.ServerUnderTest.Members.FOLLOWER;
import static io.actd.bench.ServerUnderTest.Members.LEADER;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.List;
import java.util.Random;

/** The workloads, with keys of 8 bytes and values of 256 bytes unless their names say otherwise. */
final class Workloads {
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);
    /** Prefix of the key that most workloads put and read. */
    private static final String HOT = "h";

    private static final int RANGE_KEYS = 10_000;
    private static final int KEYS_PER_TXN = 100;
    static final PutRequest HOT_PUT = put(HOT, 0);
    static final RangeRequest HOT_GET =
            RangeRequest.newBuilder().setKey(HOT_PUT.getKey()).build();

    private Workloads() {}

    static List<Workload> of(int members) {
        return members == 1 ? singleMember() : cluster();
    }

    private static List<Workload> singleMember() {
        var local = HOT_GET.toBuilder().setSerializable(true).build();
        return List.of(
                H2Load.grpc("Put, 1 000 in flight", HOT_PUT, LEADER, 50, 20),
                H2Load.grpc("Put, 100 in flight", HOT_PUT, LEADER, 10, 10),
                H2Load.grpc("Put, 1 client", HOT_PUT, LEADER, 1, 1),
                H2Load.grpc("Put, 6 000 per second", HOT_PUT, LEADER, 50, 20).atRate(6000),
                H2Load.grpc("linearizable Get, 1 000 in flight", HOT_GET, LEADER, 50, 20),
                H2Load.grpc("linearizable Get, 100 in flight", HOT_GET, LEADER, 10, 10),
                H2Load.grpc("linearizable Get, 1 client", HOT_GET, LEADER, 1, 1),
                H2Load.grpc("linearizable Get, 10 000 per second", HOT_GET, LEADER, 50, 20)
                        .atRate(10_000),
                H2Load.grpc("serializable Get, 1 000 in flight", local, LEADER, 50, 20),
                H2Load.grpc("serializable Get, 1 client", local, LEADER, 1, 1),
                H2Load.json("JSON Put, 100 in flight", HOT_PUT, 10, 10),
                H2Load.json("JSON Get, 100 in flight", HOT_GET, 10, 10),
                new ClosedLoop<>("Put, distinct keys, 500 in flight", KVGrpc.getPutMethod(), n -> put("d", n), 500),
                new ClosedLoop<>("Txn (compare, put, get), 500 in flight", KVGrpc.getTxnMethod(), Workloads::txn, 500),
                new ClosedLoop<>(
                        "Range of 10 000 keys, 4 in flight",
                        KVGrpc.getRangeMethod(),
                        n -> range("r").build(),
                        4),
                new FanOut("watch fan-out to 1 000 watchers", 1000),
                largePuts("Put of 32 KiB, 100 in flight", 32 << 10),
                largePuts("Put of 1 MiB, 100 in flight", 1 << 20));
    }

    /** The workloads for a cluster, which compare requests to the leader with those to followers. */
    private static List<Workload> cluster() {
        return List.of(
                H2Load.grpc("linearizable Get, 1 000 in flight, leader", HOT_GET, LEADER, 50, 20),
                H2Load.grpc("linearizable Get, 1 000 in flight, follower", HOT_GET, FOLLOWER, 50, 20),
                H2Load.grpc("linearizable Get, 100 in flight, leader", HOT_GET, LEADER, 10, 10),
                H2Load.grpc("linearizable Get, 1 client, leader", HOT_GET, LEADER, 1, 1),
                H2Load.grpc("linearizable Get, 1 client, follower", HOT_GET, FOLLOWER, 1, 1),
                H2Load.grpc("Put, 1 000 in flight, leader", HOT_PUT, LEADER, 50, 20),
                H2Load.grpc("Put, 1 000 in flight, all members", HOT_PUT, ALL, 51, 20),
                H2Load.grpc("Put, 100 in flight, leader", HOT_PUT, LEADER, 10, 10),
                H2Load.grpc("Put, 1 client, leader", HOT_PUT, LEADER, 1, 1),
                H2Load.grpc("Put, 1 client, follower", HOT_PUT, FOLLOWER, 1, 1),
                H2Load.grpc("Put every 10 ms, leader", HOT_PUT, LEADER, 1, 1).atRate(100),
                H2Load.grpc("Put every 10 ms, follower", HOT_PUT, FOLLOWER, 1, 1)
                        .atRate(100));
    }

    /** The value is random, so that it does not compress. */
    private static Workload largePuts(String name, int valueBytes) {
        var bytes = new byte[valueBytes];
        new Random(valueBytes).nextBytes(bytes);
        var put = PutRequest.newBuilder().setValue(ByteString.copyFrom(bytes));
        return new ClosedLoop<>(
                name, KVGrpc.getPutMethod(), n -> put.setKey(key("v", n % 1000)).build(), 100);
    }

    static ByteString key(String prefix, long n) {
        return ByteString.copyFromUtf8(
                prefix + Long.toString(10_000_000 + n % 10_000_000).substring(1));
    }

    private static TxnRequest txn(long n) {
        var key = key("t", n % 100_000);
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.GREATER)
                        .setVersion(-1))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(VALUE)))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .build();
    }

    /** A range request for all keys that {@link #key} creates with this prefix. */
    static RangeRequest.Builder range(String prefix) {
        return RangeRequest.newBuilder().setKey(key(prefix, 0)).setRangeEnd(ByteString.copyFromUtf8(prefix + ":"));
    }

    /** Puts the keys that the range workload reads. */
    static void prepare(ServerUnderTest target) {
        int port = target.leaderPort();
        for (int first = 0; first < RANGE_KEYS; first += KEYS_PER_TXN) {
            var txn = TxnRequest.newBuilder();
            for (int n = first; n < first + KEYS_PER_TXN; n++) {
                txn.addSuccessBuilder().setRequestPut(put("r", n));
            }
            ServerUnderTest.call(port, KVGrpc.getTxnMethod(), txn.build());
        }
    }

    /** Puts the hot key, and returns the new revision. */
    static long advanceRevision(ServerUnderTest target) {
        var response = ServerUnderTest.call(target.leaderPort(), KVGrpc.getPutMethod(), HOT_PUT);
        return response.getHeader().getRevision();
    }

    /** Removes all history, and waits until it is gone. */
    static void compact(ServerUnderTest target) {
        var request = CompactionRequest.newBuilder().setRevision(advanceRevision(target));
        ServerUnderTest.call(
                target.leaderPort(),
                KVGrpc.getCompactMethod(),
                request.setPhysical(true).build());
    }

    static PutRequest put(String prefix, long n) {
        return PutRequest.newBuilder().setKey(key(prefix, n)).setValue(VALUE).build();
    }
}
