package io.actd.junit5;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Tests the faults that a test can inject, and their end after each test. */
@ActdTest(members = 3)
class ThreeMembersIT {
    private static Store clientOf(ActdMember member) {
        return Store.connect(Settings.of(member.url()).withTimeout(Duration.ofSeconds(1)));
    }

    @Test
    void leaderKilled_dataSurvives(ActdCluster cluster, Store store) {
        store.put("order/1", "open");
        var leader = cluster.leader();
        leader.kill();
        assertEquals("open", store.get("order/1").orElseThrow().asString());
        assertNotSame(leader, cluster.leader());
        store.put("order/2", "new");
        leader.restart();
        try (var back = clientOf(leader)) {
            assertEquals("new", await(back, "order/2"));
        }
    }

    @Test
    void clockAdvanced_leasesExpire(ActdCluster cluster, Store store) {
        try (var hour = store.session(Duration.ofHours(1));
                var day = store.session(Duration.ofDays(1))) {
            store.put(Op.put("hour", "x").withSession(hour));
            store.put(Op.put("day", "x").withSession(day));
            cluster.advanceClock(Duration.ofHours(2));
            assertTrue(store.get("hour").isEmpty());
            assertTrue(store.get("day").isPresent());
        }
    }

    /** Shares the cluster of the enclosing class. */
    @Nested
    class Restart {
        @Test
        void clusterRestarted_dataSurvives(ActdCluster cluster, Store store) {
            store.put("d", "1");
            cluster.restart();
            assertEquals(3, cluster.members().size());
            assertEquals("1", store.get("d").orElseThrow().asString());
        }
    }

    @Nested
    class Healing extends HealingTestBase {}

    /** A busy host may need more than a second for the first connection. */
    private static String await(Store store, String key) {
        while (true) {
            try {
                return store.get(key).orElseThrow().asString();
            } catch (StoreException e) {
                LockSupport.parkNanos(1_000_000);
            }
        }
    }

    @Test
    @Tag("slow")
    void pausedMember_respondsAfterResume(ActdCluster cluster, Store store) {
        store.put("a", "1");
        var member = cluster.leader();
        try (var client = clientOf(member)) {
            await(client, "a");
            member.pause();
            assertThrows(StoreException.class, () -> client.get("a"));
            assertEquals("1", store.get("a").orElseThrow().asString()); // hedged to another member
            store.put("a", "2");
            member.resume();
            assertEquals("2", await(client, "a"));
        }
    }

    @Test
    @Tag("slow")
    void partitionedMember_failsWritesAndCatchesUpAfterHeal(ActdCluster cluster, Store store) {
        store.put("b", "1");
        var member = cluster.leader();
        member.partition();
        try (var client = clientOf(member)) {
            assertThrows(StoreException.class, () -> client.put("c", "in doubt"));
            assertEquals(
                    "1", store.get("b").orElseThrow().asString()); // fails over to a member that is not partitioned
            store.put("b", "2");
            member.heal();
            assertEquals("2", await(client, "b"));
        }
    }

    @Nested
    @Tag("slow")
    @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
    class Wipe {
        @Test
        @Order(1)
        void majorityWiped_isLeftDown(ActdCluster cluster, Store store) {
            store.put("order/3", "open");
            assertTrue(store.get("order/3").isPresent());
            cluster.member("m1").wipe();
            cluster.member("m2").wipe();
        }

        @Test
        @Order(2)
        void majorityWasWiped_clusterIsEmpty(Store store) {
            assertTrue(store.get("order/3").isEmpty());
        }
    }
}
