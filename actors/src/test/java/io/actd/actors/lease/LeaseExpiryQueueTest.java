package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.statemachine.lease.LeaseTable.LeaseInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The expiry queue in isolation: against a simple model, and with many leases. */
class LeaseExpiryQueueTest {
    private static final long CHECKPOINT_MILLIS = 300_000;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void randomOperations_expireAsTheModelDoes(long seed) {
        var random = new SplittableRandom(seed);
        var queue = new LeaseExpiryQueue(CHECKPOINT_MILLIS);
        var expiries = new HashMap<Long, Long>();
        long now = 0;
        for (int step = 0; step < 5000; step++) {
            long id = random.nextInt(50);
            switch (random.nextInt(4)) {
                case 0 -> {
                    long ttl = 1L + random.nextInt(20);
                    queue.grant(id, ttl, 0, now);
                    expiries.put(id, now + 1 + ttl * 1000);
                }
                case 1 -> {
                    queue.remove(id);
                    expiries.remove(id);
                }
                case 2 -> {
                    var lease = queue.find(id);
                    if (lease == null || lease.isExpired(now)) continue;
                    queue.renew(lease, now);
                    expiries.put(id, now + 1 + lease.ttlSeconds * 1000);
                }
                default -> now += random.nextInt(2000);
            }
            long at = now;
            var due = new ArrayList<Long>();
            expiries.forEach((lease, end) -> {
                if (end <= at) due.add(lease);
            });
            var taken = pollAll(queue, now);
            assertEquals(
                    due.stream().sorted().toList(),
                    taken.stream().map(l -> l.id).sorted().toList());
            for (var lease : taken) {
                queue.remove(lease.id);
                expiries.remove(lease.id);
            }
            assertEquals(expiries.size(), queue.all().size());
        }
    }

    @Test
    void fewLeases_areNotSpread() { // spec L-6
        var infos = LongStream.range(0, 999)
                .mapToObj(id -> new LeaseInfo(id, 10, 0, 0, 0))
                .toList();
        var queue = LeaseExpiryQueue.forNewLeader(infos, info -> 10_000, 0, 1000, CHECKPOINT_MILLIS);
        assertEquals(999, pollAll(queue, 11_001).size());
    }

    @Test
    void manyLeasesAtPromotion_areSpreadButNeverEarly() { // spec L-6, track record L9
        int count = 100_000;
        var infos = LongStream.range(0, count)
                .mapToObj(id -> new LeaseInfo(id, 10, 0, 0, 0))
                .toList();
        var queue = LeaseExpiryQueue.forNewLeader(infos, info -> 10_000, 0, 1000, CHECKPOINT_MILLIS);
        assertEquals(0, pollAll(queue, 11_000).size());
        long now = 11_000;
        for (int expired = 0; expired < count; ) {
            now += 1000;
            int second = pollAll(queue, now).size();
            assertTrue(second <= 752, second + " in one second");
            expired += second;
        }
        assertTrue(now <= 11_000 + (count / 750 + 2) * 1000, "too late: " + now);
    }

    @Test
    void grantsAndRevocations_leaveNothing() { // track record L6
        var queue = new LeaseExpiryQueue(CHECKPOINT_MILLIS);
        for (long id = 0; id < 200_000; id++) {
            queue.grant(id, 9_000_000_000L, 0, id);
            if (id >= 10) queue.remove(id - 10);
        }
        assertEquals(10, queue.all().size());
        long later = 1_000_000;
        assertEquals(10, queue.pollCheckpoints(later, 1000).size());
        assertEquals(10, pollAll(queue, Long.MAX_VALUE).size());
    }

    @Test
    void termsTooShortToCheckpointAllLeases_eachLeaseGetsItsTurn() {
        var infos = LongStream.range(0, 5000)
                .mapToObj(id -> new LeaseInfo(id, 10, 0, 0, 0))
                .toList();
        var checkpointed = new HashSet<Long>();
        for (int term = 1; term <= 20; term++) {
            var queue = LeaseExpiryQueue.forNewLeader(infos, info -> 10_000, 0, 1000, CHECKPOINT_MILLIS);
            queue.scheduleFirstCheckpoints(0, 1000, term);
            queue.pollCheckpoints(500, 500).forEach(lease -> checkpointed.add(lease.id));
        }
        assertEquals(infos.size(), checkpointed.size());
    }

    @Test
    void checkpointAfterPromotion_excludesTheExtension() { // spec L-6, L-7, track record L2
        var queue =
                LeaseExpiryQueue.forNewLeader(List.of(new LeaseInfo(1, 60, 10, 0, 0)), info -> 10_000, 0, 1000, 500);
        assertEquals(10, queue.pollCheckpoints(500, 10).getFirst().checkpointSeconds);
        assertEquals(9, queue.pollCheckpoints(1001, 10).getFirst().checkpointSeconds);
        assertEquals(8, queue.pollCheckpoints(2001, 10).getFirst().checkpointSeconds);
    }

    @Test
    void checkpointAfterRenewal_isTheFullTtl() { // spec L-7
        var queue =
                LeaseExpiryQueue.forNewLeader(List.of(new LeaseInfo(1, 60, 10, 0, 0)), info -> 10_000, 0, 1000, 500);
        var lease = queue.find(1);
        assertNotNull(lease);
        queue.renew(lease, 100);
        assertEquals(60, queue.pollCheckpoints(600, 10).getFirst().checkpointSeconds);
    }

    @Test
    void frequentKeepAlives_preventExpiry() {
        var queue = new LeaseExpiryQueue(CHECKPOINT_MILLIS);
        queue.grant(1, 10, 0, 0);
        var lease = queue.find(1);
        for (long now = 0; now < 100_000 && lease != null; now += 10) {
            assertEquals(0, pollAll(queue, now).size());
            queue.renew(lease, now);
        }
        assertEquals(1, pollAll(queue, 200_000).size());
    }

    @Test
    void spreadLeaseIsRenewed_expiresAfterItsTtl() { // spec L-6
        var infos = LongStream.rangeClosed(1, 10_000)
                .mapToObj(id -> new LeaseInfo(id, 10, 0, 0, 0))
                .toList();
        var queue = LeaseExpiryQueue.forNewLeader(infos, info -> 10_000, 0, 1000, CHECKPOINT_MILLIS);
        var last = Objects.requireNonNull(queue.find(10_000));
        queue.renew(last, 3000);
        assertFalse(pollAll(queue, 13_000).contains(last));
        assertTrue(pollAll(queue, 13_001).contains(last));
    }

    @Test
    void grantedAgainWhileAwaitingRevocation_isNotReturned() {
        var queue = new LeaseExpiryQueue(CHECKPOINT_MILLIS);
        queue.grant(1, 1, 0, 0);
        queue.grant(2, 1, 0, 0);
        assertEquals(1, Objects.requireNonNull(queue.pollExpired(2000)).id);
        assertEquals(1, queue.backlog());
        queue.grant(2, 1, 0, 2000);
        assertNull(queue.pollExpired(2000));
    }

    private static List<TrackedLease> pollAll(LeaseExpiryQueue queue, long now) {
        return Stream.generate(() -> queue.pollExpired(now))
                .takeWhile(Objects::nonNull)
                .toList();
    }
}
