package io.actd.pekko.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.pattern.Patterns;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The nodes of a store with three voters start, stop, move and lose their disks. */
@Tag("slow")
class EmbeddedClusterIT extends EmbeddedStoreTestBase {
    @Test
    void nodesStartAndStop_journalOutlastsTheEntitiesAndNeedsNoGossipAfterwards() throws Exception {
        var client = start(9, CLIENT);
        var first = start(1, "");
        var second = start(2, "");
        formCluster(client, first, second);
        var reply = Patterns.ask(shardRegion(client), "a", TIMEOUT);
        awaitLog("nodes with the role actd known so far: 2");
        awaitLog("bootstrapping needs all initial members: n3");
        assertEquals(0, entityStarts.get());
        assertFalse(join(new MemberHealthCheck(first).get()));

        var third = start(3, "");
        formCluster(client, third);
        assertEquals(1L, join(reply));
        assertEquals(1, entityStarts.get());
        awaitReady(client, first, second, third);

        // The client's last write comes when the others have nothing but their members left to stop.
        var released = new CompletableFuture<Done>();
        CoordinatedShutdown.get(client).addTask(CoordinatedShutdown.PhaseServiceStop(), "hold", () -> released);
        client.terminate();
        await("the client's shutdown", () -> stoppingNodes(client) == 1);
        var members = List.of(first, second, third);
        members.forEach(ActorSystem::terminate);
        await(
                "the others to leave",
                () -> members.stream().allMatch(node -> Cluster.get(node).isTerminated())
                        && stoppingNodes(client) == 1);
        for (long count = 2; count <= 50; count++) assertEquals(count, count(client));
        assertTrue(members.stream().allMatch(EmbeddedStore::isReady));
        released.complete(Done.getInstance());
        stop(client, first, second, third);

        var restarted = start(1, "");
        awaitReady(restarted, start(2, ""));
        assertEquals(51L, count(restarted));
        assertTrue(Cluster.get(restarted).state().members().isEmpty());
    }

    @Test
    void emptyNodesFormTheirOwnPekkoCluster_createNoSecondStore() throws Exception {
        ActorSystem[] original = {start(1, ""), start(2, ""), start(3, "")};
        formCluster(original);
        awaitReady(original);
        assertEquals(1L, count(original[0]));
        stop(original);

        // They are as many as the voters, and one has the name of an initial member.
        log.clear();
        ActorSystem[] empty = {start(4, "actd.embedded.name = n1"), start(5, ""), start(6, "")};
        formCluster(empty);
        awaitLog("nodes with the role actd known so far: 3");
        awaitLog("bootstrapping needs all initial members");
        assertTrue(Stream.of(empty).noneMatch(EmbeddedStore::isReady));

        // Two disks return at new addresses, so only the gossip can tell where they are.
        Files.move(dir.resolve("n2"), dir.resolve("n7"));
        Files.move(dir.resolve("n3"), dir.resolve("n8"));
        formCluster(empty[0], start(7, "actd.embedded.name = n2"), start(8, "actd.embedded.name = n3"));
        awaitReady(empty);
        assertEquals(2L, count(empty[0]));
    }

    @Test
    void quorumIsLost_nodeIsNotReadyAndTheGuideRecoversFromItsMember() throws Exception {
        ActorSystem[] original = {start(1, ""), start(2, ""), start(3, "")};
        formCluster(original);
        awaitReady(original);
        assertEquals(1L, count(original[0]));
        stop(original[1], original[2]);
        assertFalse(join(new MemberHealthCheck(original[0]).get()));
        stop(original[0]);

        Files.move(dir.resolve("n2"), dir.resolve("lost2"));
        Files.move(dir.resolve("n3"), dir.resolve("lost3"));
        var survivor = start(1, "actd.embedded.flags.force-new-cluster = true");
        awaitReady(survivor);
        stop(survivor);

        ActorSystem[] recovered = {start(2, ""), start(3, ""), start(1, "")};
        formCluster(recovered);
        awaitReady(recovered);
        assertEquals(2L, count(recovered[0]));
    }
}
