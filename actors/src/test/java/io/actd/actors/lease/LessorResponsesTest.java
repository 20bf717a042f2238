package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.api.ReadTask.Origin;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec L-9 to L-17: the responses to clients. */
class LessorResponsesTest {
    private final LessorFixture fixture = LessorFixture.leading();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void keepAlive_returnsGrantedTtlAndStoreRevision() { // spec L-10, L-14, H-2
        fixture.grant(5, 60);
        fixture.put("k", 5);
        fixture.advanceSeconds(20);
        fixture.member.takeProposed();
        assertEquals(
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(fixture.member.header(2))
                        .setID(5)
                        .setTTL(60)
                        .build(),
                fixture.keepAlive(5));
        assertEquals(List.of(), fixture.member.takeProposed()); // not replicated
    }

    @Test
    void keepAliveOfUnknownLease_returnsZero() { // spec L-11, track record L3
        assertEquals(0, fixture.keepAlive(77).getTTL());
        fixture.grant(5, 60);
        fixture.revoke(5);
        var response = fixture.keepAlive(5);
        assertEquals(0, response.getTTL());
        assertEquals(5, response.getID());
    }

    @Test
    void keepAliveRightAfterAGrantElsewhere_waitsUntilItIsApplied() { // spec L-13, track record L5
        fixture.member.holdReads();
        var response = fixture.keepAliveLater(5);
        fixture.settle();
        assertFalse(response.isDone());
        fixture.grant(5, 60);
        fixture.member.releaseReads();
        assertEquals(
                60, LessorFixture.ok(LeaseKeepAliveResponse.class, response).getTTL());
    }

    @Test
    void grantNotReportedYet_isFoundInAppliedState() { // spec L-13
        fixture.member.onChanges(changes -> {}); // the lessor has not heard of it yet
        fixture.grant(5, 60);
        assertEquals(60, fixture.keepAlive(5).getTTL());
        fixture.grant(6, 60);
        assertEquals(60, fixture.timeToLive(6).getTTL());
    }

    @Test
    void revocationNotReportedYet_isFoundInAppliedState() { // track record L3
        fixture.grant(5, 60);
        fixture.member.onChanges(changes -> {}); // the lessor has not heard of it yet
        fixture.revoke(5);
        assertEquals(0, fixture.keepAlive(5).getTTL());
        assertEquals(-1, fixture.timeToLive(5).getTTL());
    }

    @Test
    void secondGrantNotReportedYet_replacesTheFirst() { // spec L-13
        fixture.member.enableAllFeatures();
        fixture.grant(5, 60);
        fixture.member.onChanges(changes -> {}); // the lessor has not heard of it yet
        fixture.revoke(5);
        fixture.grant(5, 10);
        assertEquals(10, fixture.keepAlive(5).getTTL());
        fixture.revoke(5);
        fixture.grant(5, 20);
        assertEquals(20, fixture.timeToLive(5).getGrantedTTL());
    }

    @Test
    void revocationCommittedButNotAppliedYet_isAwaited() { // spec L-13, track record L3
        fixture.grant(5, 60);
        fixture.member.holdReads();
        fixture.member.leadAhead(2);
        var keepAlive = fixture.keepAliveLater(5);
        var timeToLive = fixture.ask(callback -> new Lessor.TimeToLive(5, Origin.LOCAL, callback));
        fixture.settle();
        assertFalse(keepAlive.isDone());
        assertFalse(timeToLive.isDone());
        fixture.revoke(5);
        fixture.member.releaseReads();
        assertEquals(
                0, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        assertEquals(
                -1, LessorFixture.ok(LeaseTimeToLiveResponse.class, timeToLive).getTTL());
    }

    /** A new leader may have revoked the lease already. */
    @Test
    void otherVotersExist_leadershipIsConfirmedFirst() { // spec L-13, track record L1
        fixture.grant(5, 60);
        fixture.member.addVoters();
        fixture.member.rejectReads(EtcdError.TIMEOUT);
        LessorFixture.assertRejected(EtcdError.TIMEOUT, fixture.keepAliveLater(5));
        LessorFixture.assertRejected(
                EtcdError.TIMEOUT, fixture.ask(callback -> new Lessor.TimeToLive(5, Origin.LOCAL, callback)));
    }

    /**
     * A removed leader still leads for an election timeout, and the only remaining voter may have revoked the lease
     * already.
     */
    @Test
    void removedLeader_confirmsLeadershipFirst() { // spec L-13, track record L1
        fixture.grant(5, 60);
        fixture.member.addVoters();
        fixture.member.removeItself();
        fixture.member.rejectReads(EtcdError.TIMEOUT);
        LessorFixture.assertRejected(EtcdError.TIMEOUT, fixture.keepAliveLater(5));
        LessorFixture.assertRejected(
                EtcdError.TIMEOUT, fixture.ask(callback -> new Lessor.TimeToLive(5, Origin.LOCAL, callback)));
    }

    @Test
    void linearizableReadFails_returnsErrorNotZero() { // spec L-13, L-15
        fixture.member.rejectReads(EtcdError.TIMEOUT);
        LessorFixture.assertRejected(EtcdError.TIMEOUT, fixture.keepAliveLater(77));
        LessorFixture.assertRejected(
                EtcdError.TIMEOUT, fixture.ask(callback -> new Lessor.TimeToLive(77, Origin.LOCAL, callback)));
    }

    @Test
    void timeToLive_roundsDownAndListsKeysOnRequest() { // spec L-16, L-9
        fixture.grant(5, 60);
        fixture.put("a", 5);
        fixture.put("b", 5);
        fixture.put("c", 5);
        fixture.put("c", 0);
        fixture.advance(Duration.ofMillis(1500));
        var response = fixture.timeToLive(5);
        assertEquals(58, response.getTTL());
        assertEquals(60, response.getGrantedTTL());
        assertEquals(
                Set.of(ByteString.copyFromUtf8("a"), ByteString.copyFromUtf8("b")), Set.copyOf(response.getKeysList()));
        var bare = LessorFixture.ok(
                LeaseTimeToLiveResponse.class,
                fixture.ask(callback -> new Lessor.TimeToLive(5, Origin.LOCAL, callback)));
        assertEquals(0, bare.getKeysCount());
    }

    @Test
    void timeToLiveOfAnUnknownLease_isMinusOne() { // spec L-16
        assertEquals(
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(fixture.member.header(1))
                        .setID(77)
                        .setTTL(-1)
                        .build(),
                fixture.timeToLive(77));
    }

    @Test
    void leases_areListedByRemainingTime() { // spec L-17
        fixture.grant(1, 300);
        fixture.grant(2, 100);
        fixture.grant(3, 200);
        assertEquals(List.of(2L, 3L, 1L), fixture.leases());
        fixture.advanceSeconds(60);
        fixture.keepAlive(2);
        fixture.keepAlive(3);
        assertEquals(List.of(2L, 3L, 1L), fixture.leases());
        fixture.advanceSeconds(60);
        fixture.keepAlive(3);
        fixture.keepAlive(2);
        fixture.keepAlive(1);
        assertEquals(List.of(2L, 3L, 1L), fixture.leases());
    }

    @Test
    void concurrentKeepAlives_eachGetAResponse() { // spec L-10
        fixture.grant(5, 60);
        var responses = IntStream.range(0, 1000)
                .mapToObj(i -> fixture.keepAliveLater(5))
                .toList();
        for (CompletableFuture<Outcome> response : responses) {
            assertEquals(
                    60, LessorFixture.ok(LeaseKeepAliveResponse.class, response).getTTL());
        }
    }

    @Test
    void keysExceedLimit_failsButTtlIsStillServed() { // spec L-16
        fixture.member.limitResponses(20_000);
        fixture.grant(1, 60);
        for (int i = 0; i < 9; i++) fixture.put(i + "k".repeat(1000), 1);
        assertEquals(9, fixture.timeToLive(1).getKeysCount());
        fixture.put("k".repeat(1000), 1);
        assertEquals(
                EtcdError.LEASE_LIST_TOO_LARGE,
                assertThrows(RequestException.class, () -> fixture.timeToLive(1))
                        .error());
        var withoutKeys = fixture.ask(callback -> new Lessor.TimeToLive(1, Origin.LOCAL, callback));
        assertEquals(
                60, LessorFixture.ok(LeaseTimeToLiveResponse.class, withoutKeys).getGrantedTTL());
    }

    @Test
    void leasesExceedTheLimit_failsClearly() { // spec L-17
        for (int id = 1; id <= 11; id++) fixture.grant(id, 60);
        fixture.member.limitResponses(2_000);
        LessorFixture.assertRejected(EtcdError.LEASE_LIST_TOO_LARGE, fixture.ask(Lessor.ListLeases::new));
    }

    @Test
    void manyListRequestsAtOnce_shareOneList() throws InterruptedException { // spec L-17
        fixture.grant(1, 60);
        var tasks = new LinkedBlockingQueue<Runnable>();
        fixture.member.runBlockingTasksOn(tasks::add);
        var calls = Stream.generate(() -> fixture.ask(Lessor.ListLeases::new))
                .limit(100)
                .toList();
        fixture.keepAlive(1); // follows them in the mailbox
        // The lessor may still be finishing a list of the fixture, so the first task can come later.
        var first = tasks.poll(60, TimeUnit.SECONDS);
        assertEquals(0, tasks.size());
        first.run();
        if (!calls.getLast().isDone()) tasks.poll(60, TimeUnit.SECONDS).run();
        for (var call : calls) {
            assertEquals(1, LessorFixture.ok(LeaseLeasesResponse.class, call).getLeasesCount());
        }
    }

    @Test
    void listSentToOneCallerOfBatch_callerIsCollectedWhileTheOthersAreServed() throws Exception {
        var collected = new CompletableFuture<Boolean>();
        // Requests that arrive while one list is being sent form the next batch.
        fixture.lessor.tell(new Lessor.ListLeases(first -> {
            var earlier = listLater();
            fixture.lessor.tell(new Lessor.ListLeases(last -> {
                System.gc();
                collected.complete(earlier.refersTo(null));
            }));
        }));
        assertTrue(collected.get(1, TimeUnit.MINUTES));
    }

    private WeakReference<?> listLater() {
        var response = new CompletableFuture<Outcome>();
        fixture.lessor.tell(new Lessor.ListLeases(response::complete));
        return new WeakReference<>(response);
    }
}
