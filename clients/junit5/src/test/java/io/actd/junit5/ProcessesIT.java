package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import io.actd.testkit.Polling;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the faults and the clocks of members that are separate processes. */
@ActdTest(members = 3, processes = true)
@Tag("slow")
class ProcessesIT {
    private static Store patientClient(String endpoints) {
        return Store.connect(Settings.of(endpoints).withTimeout(Duration.ofMinutes(2)));
    }

    private static String read(ActdMember member, String key) {
        try (var client = patientClient(member.url())) {
            return client.get(key).orElseThrow().asString();
        }
    }

    private static void writeAtLeader(ActdCluster cluster, String key, String value) {
        try (var client = patientClient(cluster.leader().url())) {
            client.when().then(Op.put(key, value)).idempotent().commit();
        }
    }

    @Test
    void clockAdvanced_leaseExpires(ActdCluster cluster) {
        try (var store = patientClient(cluster.endpoints());
                var session = store.session(Duration.ofHours(1))) {
            store.put(Op.put("hour", "x").withSession(session));
            // A new leader would give the lease its whole time again.
            Polling.await("the lease expires", Duration.ofMinutes(3), Duration.ofSeconds(1), () -> {
                cluster.advanceClock(Duration.ofHours(2));
                return Optional.of("hour").filter(key -> store.get(key).isEmpty());
            });
        }
    }

    @Test
    void leaderPaused_isStoppedAndCatchesUpAfterResume(ActdCluster cluster) throws IOException {
        var member = cluster.leader();
        var state = member.administrativeState().text();
        assertNotEquals("", state);
        member.pause();
        assertEquals(state, member.administrativeState().text());
        var failure = assertThrows(IllegalStateException.class, () -> member.advanceClock(Duration.ofHours(1)));
        assertTrue(failure.toString().contains("paused"), failure::toString);
        var status = Files.readString(
                Path.of("/proc/" + member.process().orElseThrow().pid() + "/status"));
        assertTrue(status.contains("T (stopped)"), status);
        assertNotSame(member, cluster.leader());
        writeAtLeader(cluster, "paused", "missed");
        member.resume();
        assertEquals("missed", read(member, "paused"));
    }

    @Test
    void leaderPartitioned_failsReadsAndCatchesUpAfterHeal(ActdCluster cluster) {
        var member = cluster.leader();
        member.partition();
        writeAtLeader(cluster, "partitioned", "missed");
        try (var client = Store.connect(Settings.of(member.url()).withTimeout(Duration.ofSeconds(1)))) {
            assertThrows(StoreException.class, () -> client.get("partitioned"));
        }
        member.heal();
        assertEquals("missed", read(member, "partitioned"));
    }

    @Test
    void leaderCannotSend_isSucceededAndCatchesUp(ActdCluster cluster, TestConductor conductor) {
        var member = cluster.leader();
        for (var peer : cluster.members()) {
            if (peer != member) conductor.blackhole(member.name(), peer.name(), Direction.SEND);
        }
        assertNotSame(member, cluster.leader());
        writeAtLeader(cluster, "unheard", "missed");
        conductor.passThrough();
        assertEquals("missed", read(member, "unheard"));
    }

    @Test
    void everyMemberFaulted_healsWithItsData(ActdCluster cluster) {
        writeAtLeader(cluster, "order", "open");
        var crashed = cluster.members().get(0).process().orElseThrow();
        crashed.destroyForcibly();
        crashed.onExit().join();

        var paused = cluster.members().get(1);
        paused.partition();
        paused.pause();
        paused.partition();

        var third = cluster.members().get(2);
        third.pause();
        var process = third.process().orElseThrow();
        // ProcessLifecycleIT also kills a paused process.
        TestSize.<Runnable>of(third::stop, third::kill).run();
        assertFalse(process.isAlive());

        cluster.heal();
        for (var member : cluster.members()) assertEquals("open", read(member, "order"));
    }
}
