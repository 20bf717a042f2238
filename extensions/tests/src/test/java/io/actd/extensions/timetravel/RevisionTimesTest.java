package io.actd.extensions.timetravel;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.StateMachineFixture.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.extension.RevisionAtRequest;
import io.actd.protocol.extension.RevisionAtResponse;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.TestRequests;
import io.actd.statemachine.testkit.Operations;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The map from times to revisions. */
class RevisionTimesTest {
    /** 2020-01-01. */
    private static final long START = 1_577_836_800_000L;

    private static final long HOUR = 3_600_000;
    private static final long CENTURY = 876_000 * HOUR;

    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture(new TimeTravelExtension());

    private long putAt(long millis) {
        machine.apply(command().setPut(TestRequests.put("k", "v")).setUnixMillis(millis));
        return machine.state().store().revision();
    }

    private Outcome ask(long millis) {
        return Operations.read(
                machine.state(),
                new RevisionAt(RevisionAtRequest.newBuilder()
                        .setUnixMillis(millis)
                        .setAllowInexact(true)
                        .build()));
    }

    private RevisionAtResponse at(long millis) {
        return ok(RevisionAtResponse.class, ask(millis));
    }

    @Test
    void recentWrites_areExactToTheMillisecond() {
        for (long offset : new long[] {0, 10, 10, 11}) putAt(START + offset);
        var revisions = LongStream.of(0, 9, 10, 11, CENTURY)
                .mapToObj(offset -> at(START + offset).getRevision());
        assertEquals(List.of(2L, 2L, 4L, 5L, 5L), revisions.toList());
        assertEquals(0, at(START + 9).getPrecisionMillis());
    }

    @Test
    void timeBeforeTheMap_namesTheOldestTime() {
        putAt(0);
        assertEquals(EtcdError.TIME_UNKNOWN, errorOf(ask(START)));
        putAt(START);
        assertEquals(
                new Outcome.Failure(
                        EtcdError.TIME_UNKNOWN,
                        "the oldest time that can be read is 2020-01-01T00:00:00Z, at revision 3"),
                ask(START - 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 1000})
    void compactedTime_namesTheOldestTime(int compacted) {
        for (int revision = 2; revision <= 1010; revision++) putAt(START + revision * 1000L);
        machine.compact(compacted);
        machine.reopen();
        assertEquals(compacted, at(START + compacted * 1000L).getRevision());
        assertEquals(EtcdError.TIME_COMPACTED, errorOf(ask(START + 2000)));
        var failure = (Outcome.Failure) ask(START + compacted * 1000L - 1);
        assertEquals(EtcdError.TIME_COMPACTED, failure.error());
        assertTrue(failure.detail().contains("at revision " + compacted + "; to read older"), failure.detail());
    }

    @Test
    void thinnedHistory_isWithinItsPrecisionAndSurvivesCrashes() {
        int writes = 20_000;
        for (int i = 0; i < writes; i++) {
            putAt(START + i);
            if (i % 7001 == 0) machine.flush();
        }
        var before = LongStream.range(0, writes / 97)
                .mapToObj(i -> at(START + 50 + i * 97))
                .toList();
        for (int i = 0; i < before.size(); i++) {
            assertTrue(
                    before.get(i).getLatestRevision() >= 52 + i * 97L,
                    before.get(i).toString());
            long missing = 52 + i * 97L - before.get(i).getRevision();
            assertTrue(
                    missing >= 0 && missing <= before.get(i).getPrecisionMillis() && missing < 16,
                    before.get(i).toString());
        }
        assertTrue(before.stream().anyMatch(response -> response.getPrecisionMillis() > 0));
        machine.crash();
        assertEquals(
                before,
                LongStream.range(0, writes / 97)
                        .mapToObj(i -> at(START + 50 + i * 97))
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(longs = {CENTURY, HOUR, -HOUR, -START + 1})
    void oneOfThreeClocksIsWrong_misplacesOnlyItsOwnWrites(long error) {
        for (int i = 0; i < 6000; i++) putAt(START + i * 10_000L + (i % 3 == 2 ? error : 0));
        for (int i = 0; i < 6000; i += 33) {
            assertEquals(i + 2, at(START + i * 10_000L).getRevision(), i < 2400 ? 3 : 1);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {CENTURY, -START + 1})
    void manyWritesWithAnAbsurdClock_leaveOtherTimesExact(long error) {
        long first = putAt(START);
        long second = putAt(START + 1000);
        for (int i = 0; i < 100; i++) putAt(START + error + i);
        long last = putAt(START + 2000);
        assertEquals(first, at(START + 999).getRevision());
        assertEquals(second, at(START + 1000).getRevision());
        assertEquals(last, at(START + 2000).getRevision());
    }

    @Test
    void map_growsLogarithmicallyAndIsTrimmedInItsBucketToo() {
        var backend = new BufferedBackend(new MemoryBackend(), new Failpoints());
        var times = RevisionTimes.load(backend, 1, -1);
        for (long revision = 2; revision <= 200_000; revision++) times.record(START + revision, revision - 1, revision);
        times.beforeFlush();
        assertTrue(times.spans().size() <= 6 * 4096, "spans: " + times.spans().size());
        assertEquals(times.spans(), RevisionTimes.load(backend, 200_000, -1).spans());
        times.trim(199_990);
        assertTrue(RevisionTimes.load(backend, 200_000, -1).spans().size() <= 256);
    }

    @Test
    void storeWithRevisionsThatTheMapLacks_discardsTheMap() {
        var backend = new BufferedBackend(new MemoryBackend(), new Failpoints());
        var times = RevisionTimes.load(backend, 1, -1);
        times.record(START, 1, 2);
        times.beforeFlush();
        assertEquals(List.of(), RevisionTimes.load(backend, 3, -1).spans());
    }

    /**
     * Bursts of writes whose times are out of order by up to {@code disorderMillis}, as when several members propose
     * them. A write is certainly older than a time only if all earlier ones are too.
     */
    @ParameterizedTest
    @ValueSource(longs = {3, 40, 900, 20_000, HOUR})
    @Tag("slow")
    void burstsWithTimesOutOfOrder_answerIsExactOrWithinItsPrecision(long disorderMillis) {
        var random = new SplittableRandom(disorderMillis);
        var times = new ArrayList<>(List.of(START));
        var pauses = new ArrayList<Long>();
        for (long now = START; times.size() < 14_000; now += 4000) {
            for (int left = random.nextInt(20, 200); left > 0; left--) {
                now += random.nextInt(3);
                times.add(now + (random.nextInt(3) == 0 ? random.nextLong(disorderMillis) : 0));
            }
            pauses.add(now + 2000);
        }
        times.forEach(this::putAt);

        for (long pause : pauses) {
            for (long asked : new long[] {pause, pause - 2000 + random.nextInt(-20, 20)}) {
                var answer = at(asked);
                int writes = (int) answer.getRevision() - 1;
                long due = times.stream()
                        .takeWhile(time -> time <= asked - answer.getPrecisionMillis())
                        .count();
                assertTrue(writes >= due, () -> (due - writes) + " writes are missing from " + answer);
                long possible = times.stream().takeWhile(time -> time <= asked).count();
                assertTrue(answer.getLatestRevision() - 1 >= possible, () -> "too few candidates in " + answer);
                assertTrue(times.get(writes - 1) <= asked, () -> "a later write is in " + answer);
            }
            if (disorderMillis < 1000) assertEquals(0, at(pause).getPrecisionMillis());
        }
    }

    @Test
    void inexactAnswer_isAnErrorUnlessTheRequestAllowsIt() {
        putAt(START);
        putAt(START + CENTURY);
        putAt(START + 1000);
        var request = RevisionAtRequest.newBuilder().setUnixMillis(START + 500).build();
        assertEquals(
                new Outcome.Failure(EtcdError.TIME_INEXACT, "it is one from 2 to 3"),
                Operations.read(machine.state(), new RevisionAt(request)));
    }

    @Test
    void writesWithAnAbsurdClock_makeTheAnswerImprecise() {
        putAt(START);
        putAt(START + CENTURY);
        assertEquals(501, at(START + 500).getPrecisionMillis());
        putAt(START + 1000);
        assertEquals(501, at(START + 500).getPrecisionMillis());
        assertEquals(0, at(START + 1500).getPrecisionMillis());
    }
}
