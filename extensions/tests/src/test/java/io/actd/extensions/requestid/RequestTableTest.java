package io.actd.extensions.requestid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.requestid.RequestTable.Key;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The limits of the table, and its behavior with wrong clocks. */
class RequestTableTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long MINUTE = 60_000;
    private static final long YEAR = 525_600 * MINUTE;
    private static final byte[] SMALL = new byte[14];
    private static final byte[] LARGE = new byte[60_000];

    private static final long HOUR = 60 * MINUTE;
    private static final long NO_LIMIT = Long.MAX_VALUE;

    private final RequestTable table = RequestTable.load(newBackend(), feature -> true);

    private static BufferedBackend newBackend() {
        return new BufferedBackend(new MemoryBackend(), new Failpoints());
    }

    /** Adds an ID that was created at the time of its command. */
    private Key add(long user, long time, byte[] result) {
        var key = new Key(user, time, 0);
        assertNull(table.check(key, time, NO_LIMIT));
        table.add(key, result, time, NO_LIMIT);
        return key;
    }

    @Test
    void idTooOldOrAhead_isRejected() {
        assertEquals(EtcdError.REQUEST_ID_TOO_OLD, table.check(new Key(1, NOW - 11 * MINUTE, 0), NOW, NO_LIMIT));
        assertEquals(EtcdError.REQUEST_ID_IN_FUTURE, table.check(new Key(1, NOW + 2 * MINUTE, 0), NOW, NO_LIMIT));
        assertNull(table.check(new Key(1, NOW - 9 * MINUTE, 0), NOW, NO_LIMIT));
        assertNull(table.check(new Key(1, NOW + MINUTE / 2, 0), NOW, NO_LIMIT));
    }

    @Test
    void retentionPasses_resultIsRemovedAndEvenASlowMemberRejectsTheId() {
        int minutes = 1440;
        var key = add(1, NOW, SMALL);
        for (int minute = 1; minute <= minutes; minute++) add(2, NOW + minute * MINUTE, SMALL);
        assertNotNull(table.get(key));
        for (int minute = minutes + 1; minute <= minutes + 4; minute++) add(2, NOW + minute * MINUTE, SMALL);
        assertNull(table.get(key));
        assertEquals(EtcdError.REQUEST_ID_TOO_OLD, table.check(key, NOW, NO_LIMIT));
    }

    @Test
    void usersFlood_evictOnlyTheirOwnResults() {
        var quiet = add(0, NOW, SMALL);
        var flooded = add(1, NOW, SMALL);
        for (int i = 1; i < 200; i++) add(1, NOW + i, LARGE);
        assertTrue(table.sizeBytes() < RequestTable.MAX_PARTITION_BYTES + LARGE.length);
        assertNull(table.get(flooded));
        assertEquals(EtcdError.REQUEST_ID_TOO_OLD, table.check(flooded, NOW + 200, NO_LIMIT));
        assertEquals(EtcdError.REQUEST_ID_IN_FUTURE, table.check(new Key(1, NOW + 5_000, 0), NOW + 200, NO_LIMIT));

        for (int i = 200; i < 1400; i++) add(1 + i % 6, NOW + i, LARGE);
        assertTrue(table.sizeBytes() <= RequestTable.MAX_BYTES);
        assertNotNull(table.get(quiet));
    }

    @Test
    void memberAndItsClientsAYearAheadOrBehind_doNotAffectTheOthers() {
        for (long skew : new long[] {YEAR, -YEAR}) {
            long start = NOW + (skew > 0 ? 0 : 10 * MINUTE);
            var first = add(1, start, SMALL);
            for (int second = 1; second < 300; second++) {
                add(1, start + skew + second * 1000, LARGE);
                add(1, start + second * 1000, SMALL);
            }
            assertNotNull(table.get(first));
        }
    }

    @Test
    void onlyClockIsAYearAheadAndThenCorrected_acceptsIdsAgain() {
        add(1, NOW, SMALL);
        for (int minute = 0; minute < 200; minute++) add(1, NOW + YEAR + minute * MINUTE, SMALL);
        assertNull(table.check(new Key(1, NOW + 200 * MINUTE, 0), NOW + 200 * MINUTE, NO_LIMIT));
    }

    @Test
    void randomClocksAndRestarts_neverAcceptAnIdTwiceAndAgreeWithARunningMember() {
        var random = new SplittableRandom(1);
        var backend = newBackend();
        var restarted = RequestTable.load(backend, feature -> true);
        var added = new ArrayList<Key>();
        long now = NOW;
        for (int i = 0; i < 5_000; i++) {
            now += random.nextInt(200) == 0 ? random.nextLong(-YEAR / 100, YEAR / 100) : random.nextInt(20_000);
            var key = new Key(random.nextInt(8), now + random.nextLong(-11 * MINUTE, 2 * MINUTE), i);
            var error = table.check(key, now, NO_LIMIT);
            assertEquals(error, restarted.check(key, now, NO_LIMIT));
            if (error != null) continue;
            var result = random.nextBoolean() ? SMALL : LARGE;
            table.add(key, result, now, NO_LIMIT);
            restarted.add(key, result, now, NO_LIMIT);
            added.add(key);
            assertEquals(table.sizeBytes(), restarted.sizeBytes());
            if (random.nextInt(20) == 0) restarted = RequestTable.load(backend, feature -> true);
        }
        var evicted = added.stream().filter(key -> table.get(key) == null).toList();
        assertTrue(evicted.size() > 1000, "evicted " + evicted.size());
        for (var key : evicted) assertEquals(EtcdError.REQUEST_ID_TOO_OLD, table.check(key, key.time(), NO_LIMIT));
    }

    @ParameterizedTest
    @CsvSource({"30, 3", "180, 3", "1800, 3", "180, 1", "180, 2"})
    void clocksAreTwoHoursAheadAndThenCorrected_acceptsEveryNewIdAndNoRetry(int minutesAhead, int wrongOfThree) {
        var added = new ArrayList<Key>();
        for (int day = 20; day > 0; day--) added.add(add(1, NOW - day * 24 * HOUR, SMALL));
        for (int i = 0; i < 3 * (minutesAhead + 240); i++) {
            boolean ahead = i < 3 * minutesAhead && i % 3 < wrongOfThree;
            added.add(add(1, NOW + i * MINUTE / 3 + (ahead ? 2 * HOUR + 1 : 0), SMALL));
        }
        assertFoundOrRejected(added);
    }

    @Test
    void tableOverflowsWhileTheClockIsAhead_namesATimeThatIsAcceptedUntilTheClockReachesIt() {
        var added = new ArrayList<Key>();
        long now = NOW;
        for (; now < NOW + 3 * HOUR; now += 10_000) added.add(add(1, now + 2 * HOUR, LARGE));
        assertEquals(EtcdError.REQUEST_ID_TOO_OLD, table.check(new Key(1, now, 1), now, NO_LIMIT));

        int rejections = 0;
        for (long usable = 0; now < NOW + 5 * HOUR + MINUTE; now += 10_000) {
            if (table.check(new Key(1, Math.max(now, usable), now), now, NO_LIMIT) != null) {
                usable = table.usableMillis(1, now);
                rejections++;
            }
            var key = new Key(1, Math.max(now, usable), now);
            assertNull(table.check(key, now, NO_LIMIT));
            table.add(key, LARGE, now, NO_LIMIT);
            assertNotNull(table.get(key));
            added.add(key);
        }
        assertTrue(rejections < 10, "rejections: " + rejections);
        added.add(add(1, now, SMALL));
        assertFoundOrRejected(added);
    }

    private void assertFoundOrRejected(List<Key> added) {
        for (var key : added) {
            if (table.get(key) == null) {
                assertEquals(EtcdError.REQUEST_ID_TOO_OLD, table.check(key, key.time(), NO_LIMIT));
            }
        }
    }

    @Test
    void tenantBeyondItsLimit_losesItsOwnOldestResultsOfAnyHour() {
        var other = add(2, NOW, LARGE);
        var keys = new ArrayList<Key>();
        for (long now = NOW; now < NOW + 3 * HOUR; now += 10 * MINUTE) {
            keys.add(new Key(1, now, 0));
            assertNull(table.check(keys.getLast(), now, 200_000));
            table.add(keys.getLast(), LARGE, now, 200_000);
        }

        assertEquals(
                keys.subList(15, 18),
                keys.stream().filter(key -> table.get(key) != null).toList());
        assertEquals(EtcdError.REQUEST_ID_TOO_OLD, table.check(keys.getFirst(), NOW, 200_000));
        assertNotNull(table.get(other));
    }
}
