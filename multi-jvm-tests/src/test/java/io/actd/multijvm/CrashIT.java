package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.DuplexStream;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.HistoryRecorder;
import io.actd.multijvm.load.HistoryVerifier;
import io.actd.multijvm.load.Load;
import io.actd.multijvm.load.ServerEndpoint;
import io.actd.multijvm.report.TestCounters;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.KeyRange;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The only member is killed under load, and again while it starts. Use {@code -Dfaults.scale=20 -Dfaults.seed=7} for a long run. */
class CrashIT {
    private static final int CYCLES = FaultCluster.times(6);
    private static final long SEED = FaultCluster.seed();
    private static final int MIN_WRITES = 20;
    private static final int MORE_WRITES = 150;
    private static final int IN_FLIGHT = 8;

    @RegisterExtension
    final Servers servers = new Servers();

    private int kills;

    private record SingleMember(ServerProcess process) implements ServerEndpoint {
        @Override
        public EtcdClient connect() {
            return EtcdClient.connect(process.endpoint());
        }

        @Override
        public String identity() {
            return "alone";
        }
    }

    @Test
    void killedOnce_losesNoWrite() {
        checkUnderLoad((server, load) -> {
            load.allowLeaseExpiryDelay(Duration.ofMinutes(5)); // other tests run at the same time
            load.awaitWrites(700);
            kill(server.process());
            server.process().restart();
            load.awaitWrites(300);
        });
    }

    // spec P-8, R-9, W-30, track record D2
    @Tag("soak")
    @Test
    void killedUnderLoad_losesNothingAndRepeatsNothing() {
        checkUnderLoad(this::killRepeatedly);
    }

    private void checkUnderLoad(BiConsumer<SingleMember, Load> faults) {
        SingleMember server = new SingleMember(servers.start());
        Load load = Load.start(List.of(server), new HistoryRecorder(), SEED).addConcurrentRequests(IN_FLIGHT);
        boolean passed = false;
        try {
            faults.accept(server, load);
            checkHistory(server, load);
            passed = true;
        } finally {
            if (!passed) load.abandon();
            TestCounters.addRun(passed, load.recorder().count());
            TestCounters.add("killed", kills);
        }
    }

    private void killRepeatedly(SingleMember server, Load load) {
        SplittableRandom random = new SplittableRandom(SEED);
        ServerProcess process = server.process();
        long startupNanos = Duration.ofSeconds(2).toNanos();
        for (int i = 0; i < CYCLES; i++) {
            load.awaitWrites(MIN_WRITES + random.nextInt(MORE_WRITES));
            kill(process);
            process.relaunch();
            LockSupport.parkNanos(random.nextLong(startupNanos)); // a random moment of the start
            kill(process);
            TestCounters.add("killed while starting", 1);
            long begin = System.nanoTime();
            process.restart();
            startupNanos = System.nanoTime() - begin;
        }
    }

    private void kill(ServerProcess process) {
        assertEquals(ServerProcess.KILLED, process.kill9(), "the member exited before it was killed");
        kills++;
    }

    private void checkHistory(SingleMember server, Load load) {
        HistoryVerifier verifier = HistoryVerifier.verify(load);
        System.out.printf("crash: %d kills, %s, seed %d%n", kills, verifier.summary(), SEED);
        assertEquals(List.of(), verifier.problems());
        try (EtcdClient client = server.connect()) {
            assertEquals(verifier.keyValues(), keyValues(client, verifier.lastRevision()));
            assertEquals(verifier.hash(), client.hashKv(verifier.lastRevision()).getHash());
            List<Event> left = verifier.logAfterCompaction();
            assertEquals(left, watch(client, verifier.compacted() + 1, left.size()));
        }
    }

    private static List<KeyValue> keyValues(EtcdClient client, long revision) {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(KeyRange.ZERO)
                .setRangeEnd(KeyRange.ZERO)
                .setRevision(revision)
                .build();
        return client.call(KVGrpc.getRangeMethod(), all).getKvsList();
    }

    private static List<Event> watch(EtcdClient client, long revision, int count) {
        try (DuplexStream<WatchRequest, WatchResponse> watch =
                DuplexStream.open(client.channel(), WatchGrpc.getWatchMethod())) {
            watch.send(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(KeyRange.ZERO)
                            .setRangeEnd(KeyRange.ZERO)
                            .setStartRevision(revision))
                    .build());
            Await.until(
                    "full watch", Duration.ofSeconds(20), () -> events(watch).size() >= count);
            return events(watch).subList(0, count);
        }
    }

    private static List<Event> events(DuplexStream<WatchRequest, WatchResponse> watch) {
        return watch.responses().stream()
                .flatMap(response -> response.getEventsList().stream())
                .toList();
    }
}
