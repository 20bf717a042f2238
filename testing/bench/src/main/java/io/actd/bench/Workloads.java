package io.actd.bench;

import static io.actd.bench.ServerUnderTest.Members.ALL;
import static io.actd.bench.ServerUnderTest.Members.FOLLOWER;
import static io.actd.bench.ServerUnderTest.Members.LEADER;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

/** The workloads, with keys of 8 bytes and values of 256 bytes. */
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

    static List<Workload> all() {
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
                new LockAndUnlock("Lock and Unlock, 1 client"),
                new ClosedLoop<>("Put, distinct keys, 500 in flight", KVGrpc.getPutMethod(), n -> put("d", n), 4, 500),
                new ClosedLoop<>(
                        "Txn (compare, put, get), 500 in flight", KVGrpc.getTxnMethod(), Workloads::txn, 4, 500),
                new ClosedLoop<>(
                        "Range of 10 000 keys, 4 in flight",
                        KVGrpc.getRangeMethod(),
                        n -> range("r").build(),
                        4,
                        4),
                new StreamWorkloads.FanOut("watch fan-out to 1 000 watchers", 1000),
                new StreamWorkloads.KeepAlives("lease keep-alives, 500 streams", 500));
    }

    /** The workloads for a cluster, which compare requests to the leader with those to followers. */
    static List<Workload> cluster() {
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

    private record LockAndUnlock(String name) implements Workload {
        @Override
        public Sample run(ServerUnderTest target, int seconds) {
            try (var client = target.client(1)) {
                var lock = LockRequest.newBuilder()
                        .setName(key("lock", 0))
                        .setLease(grant(client))
                        .build();
                long until = System.nanoTime() + seconds * 1_000_000_000L;
                return repeat(target, () -> System.nanoTime() < until, () -> {
                    var held = client.await(LockGrpc.getLockMethod(), lock).getKey();
                    client.await(
                            LockGrpc.getUnlockMethod(),
                            UnlockRequest.newBuilder().setKey(held).build());
                });
            }
        }
    }

    /** Runs an operation once, and then again as long as the condition holds. */
    static Sample repeat(ServerUnderTest target, BooleanSupplier again, Runnable operation) {
        var latencies = new Latencies();
        double cpuBefore = target.cpuSeconds();
        long startNanos = System.nanoTime();
        do {
            long sentNanos = System.nanoTime();
            operation.run();
            latencies.add(System.nanoTime() - sentNanos);
        } while (again.getAsBoolean());
        return latencies.sample((System.nanoTime() - startNanos) / 1e9, target.cpuSeconds() - cpuBefore, target, 0);
    }

    /** The id of a new lease that outlives the workload. */
    static long grant(BenchClient client) {
        return client.await(
                        LeaseGrpc.getLeaseGrantMethod(),
                        LeaseGrantRequest.newBuilder().setTTL(600).build())
                .getID();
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
    static void prepare(ServerUnderTest target) throws InterruptedException {
        load(target, "r", RANGE_KEYS);
    }

    /** Gives the server time to finish the work of earlier writes, and makes sure that the hot key exists. */
    static void settle(ServerUnderTest target) throws InterruptedException {
        for (int i = 0; i < 3; i++) {
            load(target, HOT, 1);
            ServerUnderTest.pause(300);
        }
    }

    /** The store's revision. */
    static long revision(ServerUnderTest target) {
        try (var client = target.client(1)) {
            return client.await(KVGrpc.getRangeMethod(), HOT_GET).getHeader().getRevision();
        }
    }

    /** Removes all history, and waits until it is gone. */
    static void compact(ServerUnderTest target) {
        try (var client = target.client(1)) {
            client.await(
                    KVGrpc.getCompactMethod(),
                    CompactionRequest.newBuilder()
                            .setRevision(revision(target))
                            .setPhysical(true)
                            .build());
        }
    }

    /** The term of the leader. */
    static long term(ServerUnderTest target) throws InterruptedException {
        target.findLeader();
        return target.callOnce(
                        target.leaderPort(), MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                .map(StatusResponse::getRaftTerm)
                .orElseThrow();
    }

    /** Whether the member on this port is the leader. Waits until the member knows a leader. */
    static boolean isLeader(ServerUnderTest target, int port) throws InterruptedException {
        for (int attempt = 0; attempt < 200; attempt++) {
            var status = target.callOnce(port, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            if (status.isPresent() && status.get().getLeader() != 0) {
                return status.get().getLeader() == status.get().getHeader().getMemberId();
            }
            ServerUnderTest.pause(100);
        }
        return false;
    }

    /** Puts {@code count} keys; returns the time taken in seconds. */
    static double load(ServerUnderTest target, String prefix, int count) throws InterruptedException {
        return sendAll(target, KVGrpc.getPutMethod(), n -> put(prefix, n), count, 200);
    }

    /** Executes Puts number 0 to {@code count} - 1, batched into transactions. */
    static void fill(ServerUnderTest target, IntFunction<PutRequest> puts, int count) throws InterruptedException {
        sendAll(target, KVGrpc.getTxnMethod(), n -> txn(puts, n * KEYS_PER_TXN), count / KEYS_PER_TXN, 10);
    }

    static PutRequest put(String prefix, long n) {
        return PutRequest.newBuilder().setKey(key(prefix, n)).setValue(VALUE).build();
    }

    private static TxnRequest txn(IntFunction<PutRequest> puts, int first) {
        var txn = TxnRequest.newBuilder();
        for (int n = first; n < first + KEYS_PER_TXN; n++) {
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(puts.apply(n)));
        }
        return txn.build();
    }

    /** Sends {@code count} requests to the leader, {@code concurrency} at a time; returns the time taken in seconds. */
    static <Q, R> double sendAll(
            ServerUnderTest target, MethodDescriptor<Q, R> method, IntFunction<Q> requests, int count, int concurrency)
            throws InterruptedException {
        long startNanos = System.nanoTime();
        try (var client = target.client(4)) {
            var finished = new CountDownLatch(concurrency);
            for (int lane = 0; lane < concurrency; lane++)
                sendNext(client, method, requests, lane, concurrency, count, finished);
            finished.await();
        }
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private static <Q, R> void sendNext(
            BenchClient client,
            MethodDescriptor<Q, R> method,
            IntFunction<Q> requests,
            int n,
            int step,
            int count,
            CountDownLatch finished) {
        if (n >= count) {
            finished.countDown();
            return;
        }
        client.send(n, method, requests.apply(n), (response, status) -> {
            // Retries a failed request, because all keys must exist afterwards.
            sendNext(client, method, requests, response == null ? n : n + step, step, count, finished);
        });
    }
}
