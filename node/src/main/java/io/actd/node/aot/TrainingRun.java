package io.actd.node.aot;

import com.google.protobuf.ByteString;
import io.actd.node.log.Logging;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Runs a typical workload against a member at package time. The member's JVM records loaded classes and method profiles
 * (JEP 515) in an AOT cache, which shortens startup and warm-up. The member first runs alone, then as leader and
 * follower in a two-member cluster, and finally loses its leader.
 */
public final class TrainingRun {
    /**
     * Divides the number of requests. {@code ./check} sets it, because its short-lived members do not need method
     * profiles.
     */
    private static final int DIVISOR = Integer.parseInt(System.getenv().getOrDefault("ACTD_TRAINING_DIVISOR", "1"));

    private static final int LONG_PHASE_REQUESTS = 40_000 / DIVISOR;
    private static final int IN_FLIGHT = 32;
    private static final int SHORT_PHASE_REQUESTS = 4_000 / DIVISOR;
    private static final int RESUMED_WATCHES = 5;
    private static final int KEYS = 5_000;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

    private TrainingRun() {}

    /**
     * Runs the workload. Exits with status 1 if it did not finish; the cache is still written if the member stopped
     * gracefully.
     *
     * @param args the launcher, a directory for data and logs, and the JVM option that creates the cache
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        Logging.initialize();
        var deadline = new TrainingDeadline();
        var workDir = Path.of(args[1]);
        try (var trained = new TrainingMember("m1", args[0], workDir, args[2], deadline);
                var peer = new TrainingMember("m2", args[0], workDir, "-XX:TieredStopAtLevel=1", deadline)) {
            runWorkload(trained, peer);
        } catch (IllegalStateException | StatusRuntimeException | UncheckedIOException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }

    private static void runWorkload(TrainingMember trained, TrainingMember peer)
            throws IOException, InterruptedException {
        trained.start(trained.initialClusterEntry(), "new");
        try (var client = trained.connect();
                var partnerClient = peer.connect()) {
            client.watch("training/", "training0");
            long trainedId = client.call(KVGrpc.getPutMethod(), TrainingRun::put, LONG_PHASE_REQUESTS, IN_FLIGHT)
                    .getHeader()
                    .getMemberId();
            client.call(KVGrpc.getRangeMethod(), TrainingRun::range, LONG_PHASE_REQUESTS, IN_FLIGHT);
            client.call(KVGrpc.getTxnMethod(), TrainingRun::txn, SHORT_PHASE_REQUESTS, IN_FLIGHT);
            client.call(KVGrpc.getRangeMethod(), TrainingRun::page, SHORT_PHASE_REQUESTS / 4, 1);
            for (int i = 0; i < RESUMED_WATCHES; i++) {
                try (var late = trained.connect()) {
                    late.watchHistory("training/", "training0", LONG_PHASE_REQUESTS);
                }
            }
            for (int i = 0; i < SHORT_PHASE_REQUESTS / 10; i++) client.stream(range(i));
            for (int i = 0; i < SHORT_PHASE_REQUESTS / 4; i++) {
                try (var shortLived = trained.connect()) {
                    if (i % 2 == 0) shortLived.watch("json", "jsoo");
                    shortLived.call(KVGrpc.getRangeMethod(), TrainingRun::range, 1, 1);
                }
            }
            for (int i = 0; i < LONG_PHASE_REQUESTS / 4; i++) {
                trained.fetch(i < LONG_PHASE_REQUESTS / 8 ? "/v3/kv/put" : "/v3/kv/range", "{\"key\":\"anNvbg==\"}");
            }
            trained.fetch("/v3/lock/lock", "{\"name\":\"bG9jaw==\"}");
            trained.fetch("/health", "");
            runShortPhase(client);

            long peerId = client.addMember(peer.peerUrl());
            peer.start(trained.initialClusterEntry() + "," + peer.initialClusterEntry(), "existing");
            runShortPhase(client);
            client.moveLeader(peerId);
            runShortPhase(client);
            partnerClient.moveLeader(trainedId);
            client.moveLeader(peerId);
            peer.kill();
            peer.start(trained.initialClusterEntry() + "," + peer.initialClusterEntry(), "existing");
            runShortPhase(client);
        }
    }

    private static void runShortPhase(TrainingClient client) throws InterruptedException {
        client.call(KVGrpc.getPutMethod(), TrainingRun::put, SHORT_PHASE_REQUESTS, IN_FLIGHT);
        client.call(KVGrpc.getRangeMethod(), TrainingRun::range, SHORT_PHASE_REQUESTS, IN_FLIGHT);
        client.call(KVGrpc.getPutMethod(), TrainingRun::put, SHORT_PHASE_REQUESTS / 4, 1);
        client.call(KVGrpc.getRangeMethod(), TrainingRun::range, SHORT_PHASE_REQUESTS / 4, 1);
    }

    private static PutRequest put(int number) {
        return PutRequest.newBuilder().setKey(key(number)).setValue(VALUE).build();
    }

    private static RangeRequest range(int number) {
        return RangeRequest.newBuilder().setKey(key(number)).build();
    }

    private static RangeRequest page(int number) {
        return range(number).toBuilder()
                .setRangeEnd(ByteString.copyFromUtf8("training0"))
                .setLimit(500)
                .build();
    }

    private static TxnRequest txn(int number) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key(number))
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.GREATER)
                        .setVersion(0))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(number)))
                .addSuccess(RequestOp.newBuilder().setRequestRange(range(number)))
                .addFailure(RequestOp.newBuilder().setRequestPut(put(number)))
                .build();
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("training/" + number % KEYS);
    }
}
