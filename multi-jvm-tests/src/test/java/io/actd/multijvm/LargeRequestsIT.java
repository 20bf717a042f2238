package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.LargeRequests;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.TestSize;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Large, valid requests of all kinds, in random order and at the same time, against members with the heap of a 256 MiB
 * container. {@code -Dfaults.seed=N} chooses another order, {@code -Dfaults.scale=N} runs N rounds.
 */
@Tag("slow")
class LargeRequestsIT {
    private static final String HEAP = "-XX:+UseSerialGC -Xmn32m -Xmx128m -XX:SurvivorRatio=2";

    /** The small size leaves the replication of large entries to {@link FullHeapIT}. */
    private static final int MEMBERS = TestSize.of(1, 3);

    private static final int CLIENTS = 3;

    /** The small size leaves floods of simple calls to MemoryConformanceTest, which floods each kind of call. */
    private static final List<String> SIMPLE_FLOODS = List.of(
            "gets",
            "gets of long keys",
            "puts that keep values",
            "roles with long names",
            "unread ranges",
            "watches of long keys");

    @RegisterExtension
    final Servers servers = new Servers();

    private final Random random = new Random(Long.getLong("faults.seed", 1));

    @Test
    void largeRequestsOnSmallHeaps_noMemberCrashesOrFailsToRestart() {
        var cluster = Members.start(servers, JavaOptions.environment(HEAP), MEMBERS);
        for (int round = 0; round < Integer.getInteger("faults.scale", 1); round++) {
            fillWhileAFollowerIsDown(cluster);
            var asked = cluster.member(random.nextInt(MEMBERS));
            try (var client = asked.connect()) {
                var requests = new LargeRequests(client, random);
                var kinds = new ArrayList<>(requests.kinds().keySet());
                kinds.removeAll(TestSize.of(SIMPLE_FLOODS, List.<String>of()));
                Collections.shuffle(kinds, random);
                sendConcurrently(cluster, new ConcurrentLinkedQueue<>(kinds));
                cluster.awaitEqualHashes();
                assertAllAlive(cluster, "all other requests");

                try (var watcher = oneFollower(cluster).orElse(asked).connect()) {
                    new LargeRequests(watcher, random).watchValues(0);
                    assertTrue(requests.deleteValues() > LargeRequests.VALUES * 1_400_000L);
                    assertAllAlive(cluster, "the delete");
                    // Killed at once, so that the members are likely to replay the delete.
                    cluster.members().forEach(ServerProcess::kill9);
                }
            }
            cluster.members().forEach(ServerProcess::relaunch);
            cluster.members().forEach(ServerProcess::awaitReady);
            try (var client = cluster.leader().connect()) {
                long revision = Await.retry("a put", () -> client.put("after", "restart"))
                        .getHeader()
                        .getRevision();
                assertEquals(0, client.get("value/000").getCount());
                client.compact(revision);
            }
            cluster.awaitEqualHashes();
            assertAllAlive(cluster, "the restart");
        }
    }

    /** The follower misses more than its heap, and must catch up. */
    private void fillWhileAFollowerIsDown(Members<ServerProcess> cluster) {
        var lagging = oneFollower(cluster);
        lagging.ifPresent(ServerProcess::kill9);
        try (var client = cluster.leader().connect()) {
            new LargeRequests(client, random).fillValues();
        }
        lagging.ifPresent(ServerProcess::restart);
    }

    private static Optional<ServerProcess> oneFollower(Members<ServerProcess> cluster) {
        return cluster.followers().stream().findFirst();
    }

    private void sendConcurrently(Members<ServerProcess> cluster, Queue<String> kinds) {
        try (var threads = Executors.newCachedThreadPool()) {
            IntStream.range(0, CLIENTS)
                    .mapToObj(i -> {
                        var member = cluster.member(i % MEMBERS);
                        var own = new Random(random.nextLong());
                        return CompletableFuture.runAsync(() -> send(cluster, member, kinds, own), threads);
                    })
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static void send(Members<ServerProcess> cluster, ServerProcess member, Queue<String> kinds, Random random) {
        try (var client = member.connect()) {
            var requests = new LargeRequests(client, random);
            for (var kind = kinds.poll(); kind != null; kind = kinds.poll()) {
                requests.kinds().get(kind).run();
                assertAllAlive(cluster, kind);
            }
        }
    }

    private static void assertAllAlive(Members<ServerProcess> cluster, String after) {
        var crashed = cluster.members().stream().filter(member -> !member.isAlive());
        assertEquals(List.of(), crashed.map(ServerProcess::logFile).toList(), "members that crashed after " + after);
    }
}
