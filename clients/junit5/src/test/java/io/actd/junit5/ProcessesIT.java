package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the faults of members that are separate processes. */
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
    void leaderPaused_isStoppedAndCatchesUpAfterResume(ActdCluster cluster) throws IOException {
        var member = cluster.leader();
        member.pause();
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
    void everyMemberFaulted_healsWithItsData(ActdCluster cluster) {
        writeAtLeader(cluster, "order", "open");
        var killed = cluster.members().get(0);
        var process = killed.process().orElseThrow();
        killed.pause();
        killed.kill();
        assertFalse(process.isAlive());

        var crashed = cluster.members().get(1).process().orElseThrow();
        crashed.destroyForcibly();
        crashed.onExit().join();

        var paused = cluster.members().get(2);
        paused.partition();
        paused.pause();
        paused.partition();

        cluster.heal();
        for (var member : cluster.members()) assertEquals("open", read(member, "order"));
    }
}
