package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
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

/** Spec L-9 to L-17: the answers to clients. */
class LessorResponsesTest {
    private final LessorFixture environment = LessorFixture.leading();

    @AfterEach
    void close() {
        environment.close();
    }

    @Test
    void keepAlive_tellsTheGrantedTime_andTheStoreRevision() { // spec L-10, L-14, H-2
        environment.grant(5, 60);
        environment.put("k", 5);
        environment.passSeconds(20);
        environment.member.takeProposed();
        assertEquals(
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(environment.member.header(2))
                        .setID(5)
                        .setTTL(60)
                        .build(),
                environment.keepAlive(5));
        assertEquals(List.of(), environment.member.takeProposed()); // not replicated
    }

    @Test
    void keepAliveOfAnUnknownLease_tellsZero() { // spec L-11, faults L3
        assertEquals(0, environment.keepAlive(77).getTTL());
        environment.grant(5, 60);
        environment.revoke(5);
        var answer = environment.keepAlive(5);
        assertEquals(0, answer.getTTL());
        assertEquals(5, answer.getID());
    }

    @Test
    void keepAliveRightAfterAGrantElsewhere_waitsUntilItIsApplied() { // spec L-13, faults L5
        environment.member.holdReads();
        var answer = environment.keepAliveLater(5);
        environment.settle();
        assertFalse(answer.isDone());
        environment.grant(5, 60);
        environment.member.releaseReads();
        assertEquals(60, LessorFixture.ok(LeaseKeepAliveResponse.class, answer).getTTL());
    }

    @Test
    void grantNotShownYet_isFoundInTheAppliedState() { // spec L-13
        environment.member.onChanges(changes -> {}); // the lessor has not heard of it yet
        environment.grant(5, 60);
        assertEquals(60, environment.keepAlive(5).getTTL());
        environment.grant(6, 60);
        assertEquals(60, environment.timeToLive(6).getTTL());
    }

    @Test
    void revocationNotShownYet_isFoundInTheAppliedState() { // faults L3
        environment.grant(5, 60);
        environment.member.onChanges(changes -> {}); // the lessor has not heard of it yet
        environment.revoke(5);
        assertEquals(0, environment.keepAlive(5).getTTL());
        assertEquals(-1, environment.timeToLive(5).getTTL());
    }

    @Test
    void revocationCommittedButNotAppliedYet_isAwaited() { // spec L-13, faults L3
        environment.grant(5, 60);
        environment.member.holdReads();
        environment.member.leadAhead(2);
        var renewal = environment.keepAliveLater(5);
        var life = environment.ask(reply -> new Lessor.TimeToLive(5, false, reply));
        environment.settle();
        assertFalse(renewal.isDone());
        assertFalse(life.isDone());
        environment.revoke(5);
        environment.member.releaseReads();
        assertEquals(0, LessorFixture.ok(LeaseKeepAliveResponse.class, renewal).getTTL());
        assertEquals(-1, LessorFixture.ok(LeaseTimeToLiveResponse.class, life).getTTL());
    }

    /** A new leader may have ended the lease already. */
    @Test
    void othersVote_leadershipIsProvedFirst() { // spec L-13, faults L1
        environment.grant(5, 60);
        environment.member.addVoters();
        environment.member.refuseReads(EtcdError.TIMEOUT);
        LessorFixture.assertRefused(EtcdError.TIMEOUT, environment.keepAliveLater(5));
        LessorFixture.assertRefused(
                EtcdError.TIMEOUT, environment.ask(reply -> new Lessor.TimeToLive(5, false, reply)));
    }

    /**
     * A removed leader still leads for an election timeout, and the only remaining voter may have ended the lease
     * already.
     */
    @Test
    void leaderThatWasRemoved_provesItsLeadershipFirst() { // spec L-13, faults L1
        environment.grant(5, 60);
        environment.member.addVoters();
        environment.member.removeItself();
        environment.member.refuseReads(EtcdError.TIMEOUT);
        LessorFixture.assertRefused(EtcdError.TIMEOUT, environment.keepAliveLater(5));
        LessorFixture.assertRefused(
                EtcdError.TIMEOUT, environment.ask(reply -> new Lessor.TimeToLive(5, false, reply)));
    }

    @Test
    void appliedStateOutOfReach_isAnErrorNotAZero() { // spec L-13, L-15
        environment.member.refuseReads(EtcdError.TIMEOUT);
        LessorFixture.assertRefused(EtcdError.TIMEOUT, environment.keepAliveLater(77));
        LessorFixture.assertRefused(
                EtcdError.TIMEOUT, environment.ask(reply -> new Lessor.TimeToLive(77, false, reply)));
    }

    @Test
    void timeToLive_isRoundedDown_withKeysOnlyOnDemand() { // spec L-16, L-9
        environment.grant(5, 60);
        environment.put("a", 5);
        environment.put("b", 5);
        environment.put("c", 5);
        environment.put("c", 0);
        environment.pass(Duration.ofMillis(1500));
        var answer = environment.timeToLive(5);
        assertEquals(58, answer.getTTL());
        assertEquals(60, answer.getGrantedTTL());
        assertEquals(
                Set.of(ByteString.copyFromUtf8("a"), ByteString.copyFromUtf8("b")), Set.copyOf(answer.getKeysList()));
        var bare = LessorFixture.ok(
                LeaseTimeToLiveResponse.class, environment.ask(reply -> new Lessor.TimeToLive(5, false, reply)));
        assertEquals(0, bare.getKeysCount());
    }

    @Test
    void timeToLiveOfAnUnknownLease_isMinusOne() { // spec L-16
        assertEquals(
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(environment.member.header(1))
                        .setID(77)
                        .setTTL(-1)
                        .build(),
                environment.timeToLive(77));
    }

    @Test
    void leases_areListedByRemainingTime() { // spec L-17
        environment.grant(1, 300);
        environment.grant(2, 100);
        environment.grant(3, 200);
        assertEquals(List.of(2L, 3L, 1L), environment.leases());
        environment.passSeconds(60);
        environment.keepAlive(2);
        environment.keepAlive(3);
        assertEquals(List.of(2L, 3L, 1L), environment.leases());
        environment.passSeconds(60);
        environment.keepAlive(3);
        environment.keepAlive(2);
        environment.keepAlive(1);
        assertEquals(List.of(2L, 3L, 1L), environment.leases());
    }

    @Test
    void manyKeepAlivesAtOnce_areAnsweredEach() { // spec L-10
        environment.grant(5, 60);
        var answers = IntStream.range(0, 1000)
                .mapToObj(i -> environment.keepAliveLater(5))
                .toList();
        for (CompletableFuture<Outcome> answer : answers) {
            assertEquals(
                    60, LessorFixture.ok(LeaseKeepAliveResponse.class, answer).getTTL());
        }
    }

    @Test
    void keysExceedTheLimit_failsClearly_andTheTtlIsStillServed() { // spec L-16
        environment.member.limitReplies(20_000);
        environment.grant(1, 60);
        for (int i = 0; i < 9; i++) environment.put(i + "k".repeat(1000), 1);
        assertEquals(9, environment.timeToLive(1).getKeysCount());
        environment.put("k".repeat(1000), 1);
        LessorFixture.assertRefused(
                EtcdError.LEASE_LIST_TOO_LARGE, environment.ask(reply -> new Lessor.TimeToLive(1, true, reply)));
        var withoutKeys = environment.ask(reply -> new Lessor.TimeToLive(1, false, reply));
        assertEquals(
                60, LessorFixture.ok(LeaseTimeToLiveResponse.class, withoutKeys).getGrantedTTL());
    }

    @Test
    void leasesExceedTheLimit_failsClearly() { // spec L-17
        for (int id = 1; id <= 11; id++) environment.grant(id, 60);
        environment.member.limitReplies(2_000);
        LessorFixture.assertRefused(EtcdError.LEASE_LIST_TOO_LARGE, environment.ask(Lessor.Leases::new));
    }

    @Test
    void manyListRequestsAtOnce_shareOneList() throws InterruptedException { // spec L-17
        environment.grant(1, 60);
        var tasks = new LinkedBlockingQueue<Runnable>();
        environment.member.runBlockingTasksOn(tasks::add);
        var calls = Stream.generate(() -> environment.ask(Lessor.Leases::new))
                .limit(100)
                .toList();
        environment.keepAlive(1); // follows them in the mailbox
        assertEquals(1, tasks.size());
        for (int i = 0; i < 2 && !calls.getLast().isDone(); i++)
            tasks.poll(10, TimeUnit.SECONDS).run();
        for (var call : calls)
            assertEquals(1, LessorFixture.ok(LeaseLeasesResponse.class, call).getLeasesCount());
    }
}
