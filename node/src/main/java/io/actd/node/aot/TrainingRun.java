package io.actd.node.aot;

import com.google.protobuf.ByteString;
import io.actd.node.log.Logging;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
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
    private static final int PART = Integer.parseInt(System.getenv().getOrDefault("ACTD_TRAINING_DIVISOR", "1"));

    private static final int MANY = 40_000 / PART;
    private static final int IN_FLIGHT = 32;
    private static final int SOME = 4_000 / PART;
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
        Logging.begin();
        var deadline = new TrainingDeadline();
        var work = Path.of(args[1]);
        try (var trained = new TrainingMember("m1", args[0], work, args[2], deadline);
                var partner = new TrainingMember("m2", args[0], work, "-XX:TieredStopAtLevel=1", deadline)) {
            play(trained, partner);
        } catch (IllegalStateException | UncheckedIOException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }

    private static void play(TrainingMember trained, TrainingMember partner) throws IOException, InterruptedException {
        trained.start(trained.inCluster(), "new");
        try (var clients = trained.connect();
                var others = partner.connect()) {
            clients.watch("training/", "training0");
            long trainedId = clients.ask(KVGrpc.getPutMethod(), TrainingRun::put, MANY, IN_FLIGHT)
                    .getHeader()
                    .getMemberId();
            clients.ask(KVGrpc.getRangeMethod(), TrainingRun::range, MANY, IN_FLIGHT);
            clients.ask(KVGrpc.getTxnMethod(), TrainingRun::txn, SOME, IN_FLIGHT);
            clients.ask(KVGrpc.getRangeMethod(), TrainingRun::page, SOME / 4, 1);
            for (int i = 0; i < RESUMED_WATCHES; i++) {
                try (var late = trained.connect()) {
                    late.watchHistory("training/", "training0", MANY);
                }
            }
            clients.ask(KVGrpc.getRangeStreamMethod(), TrainingRun::range, SOME / 10, 1);
            for (int i = 0; i < SOME / 4; i++) {
                try (var brief = trained.connect()) {
                    if (i % 2 == 0) brief.watch("json", "jsoo");
                    brief.ask(KVGrpc.getRangeMethod(), TrainingRun::range, 1, 1);
                }
            }
            for (int i = 0; i < MANY / 4; i++) {
                trained.fetch(i < MANY / 8 ? "/v3/kv/put" : "/v3/kv/range", "{\"key\":\"anNvbg==\"}");
            }
            trained.fetch("/v3/lock/lock", "{\"name\":\"bG9jaw==\"}");
            trained.fetch("/health", "");
            askSome(clients);

            long partnerId = clients.addMember(partner.peerUrl());
            partner.start(trained.inCluster() + "," + partner.inCluster(), "existing");
            askSome(clients);
            clients.moveLeader(partnerId);
            askSome(clients);
            others.moveLeader(trainedId);
            clients.moveLeader(partnerId);
            partner.kill();
            partner.start(trained.inCluster() + "," + partner.inCluster(), "existing");
            askSome(clients);
        }
    }

    private static void askSome(TrainingClient clients) throws InterruptedException {
        clients.ask(KVGrpc.getPutMethod(), TrainingRun::put, SOME, IN_FLIGHT);
        clients.ask(KVGrpc.getRangeMethod(), TrainingRun::range, SOME, IN_FLIGHT);
        clients.ask(KVGrpc.getPutMethod(), TrainingRun::put, SOME / 4, 1);
        clients.ask(KVGrpc.getRangeMethod(), TrainingRun::range, SOME / 4, 1);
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
