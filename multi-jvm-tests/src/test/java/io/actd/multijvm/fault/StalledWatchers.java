package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.client.WatchStreamClient;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.testkit.TestSize;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Opens thousands of watches, and stops reading a tenth of them while their keys are written. */
final class StalledWatchers {
    private static final int STREAMS = TestSize.of(200, 1_000);
    private static final int WATCHES_PER_STREAM = 10;
    private static final int KEYS = 100;
    private static final int VERSIONS = 10;
    private static final String VALUE = "v".repeat(2_000);

    private StalledWatchers() {}

    /** Asserts that each watch sees every event once. */
    static void run(FaultCluster cluster) {
        var connections = cluster.members().stream().map(ClusterMember::connect).toList();
        try (var stalledConnection = cluster.follower().connect()) {
            var reading = IntStream.range(STREAMS / 10, STREAMS)
                    .mapToObj(i -> watch(connections.get(i % 3), i))
                    .toList();
            var stalled = IntStream.range(0, STREAMS / 10)
                    .mapToObj(i -> watch(stalledConnection, i))
                    .toList();

            stalled.forEach(watch -> watch.stream().stall());
            for (int i = 0; i < KEYS * VERSIONS; i++) {
                var key = "key" + i % KEYS;
                Await.retry("a put", () -> connections.getFirst().put(key, VALUE));
            }
            reading.forEach(StalledWatchers::assertSeesEveryVersion);

            stalled.forEach(watch -> watch.stream().resume());
            stalled.forEach(StalledWatchers::assertSeesEveryVersion);
        } finally {
            connections.forEach(EtcdClient::close);
        }
    }

    private static WatchStreamClient watch(EtcdClient connection, int stream) {
        var watch = connection.watch();
        for (int i = 0; i < WATCHES_PER_STREAM; i++) {
            var key = "key" + (stream * WATCHES_PER_STREAM + i) % KEYS;
            watch.create(WatchCreateRequest.newBuilder()
                    .setKey(EtcdClient.bytes(key))
                    .build());
        }
        watch.stream().await(WATCHES_PER_STREAM - 1);
        return watch;
    }

    /** A put that was repeated after an election may have added a version. */
    private static void assertSeesEveryVersion(WatchStreamClient watch) {
        for (int id : IntStream.range(0, WATCHES_PER_STREAM).toArray()) {
            Await.count("events", VERSIONS, () -> watch.events(id).size());
            var versions = watch.events(id).stream()
                    .map(event -> event.getKv().getVersion())
                    .toList();
            assertEquals(LongStream.rangeClosed(1, versions.size()).boxed().toList(), versions);
        }
    }
}
