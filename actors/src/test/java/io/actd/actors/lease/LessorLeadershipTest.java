package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseCheckpoint;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec L-5 to L-7, L-12, L-13, L-18: leaders come and go. */
class LessorLeadershipTest {
    private final LessorFixture environment = new LessorFixture();

    @AfterEach
    void close() {
        environment.close();
    }

    @Test
    void follower_expiresNothing_andAnswersNothing() { // spec L-5, L-13, L-17
        environment.grant(1, 5);
        environment.passSeconds(60);
        assertTrue(environment.exists(1));
        LessorFixture.assertRefused(EtcdError.NOT_LEADER, environment.keepAliveLater(1));
        LessorFixture.assertRefused(
                EtcdError.NOT_LEADER, environment.ask(reply -> new Lessor.TimeToLive(1, false, reply)));
        assertEquals(List.of(1L), environment.leases());
    }

    @Test
    void newLeader_givesFullTimeAndAnElectionTimeout() { // spec L-6
        environment.grant(1, 10);
        environment.passSeconds(8);
        environment.promote(2);
        assertEquals(11, environment.timeToLive(1).getTTL());
        environment.passSeconds(11);
        assertTrue(environment.exists(1));
        environment.passSeconds(1);
        assertFalse(environment.exists(1));
    }

    @Test
    void promotion_waitsUntilEverythingIsApplied() { // spec L-13, faults L4
        environment.member.holdReads();
        environment.promote(2);
        var keepAlive = environment.keepAliveLater(1);
        environment.grant(1, 10);
        environment.settle();
        assertFalse(keepAlive.isDone());
        environment.member.releaseReads();
        assertEquals(
                10, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        assertEquals(11, environment.timeToLive(1).getTTL());
    }

    @Test
    void promotionThatCannotBeConfirmed_isRefused_andTriedAgain() { // errors.md: not a primary lessor
        environment.grant(1, 10);
        environment.member.holdReads();
        environment.promote(2);
        var keepAlive = environment.keepAliveLater(1);
        environment.settle();
        environment.member.refuseReads(EtcdError.TIMEOUT);
        environment.member.releaseReads();
        assertEquals(
                10, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());

        environment.demote(3);
        environment.promote(4);
        var refused = environment.keepAliveLater(1);
        environment.pass(Duration.ofMillis(500));
        LessorFixture.assertRefused(EtcdError.NOT_PRIMARY_LESSOR, refused);
        environment.member.refuseReads(null);
        environment.pass(Duration.ofMillis(500));
        assertEquals(10, environment.keepAlive(1).getTTL());
    }

    @Test
    void demotion_refusesWaiters_andStopsExpiry() { // spec L-12, faults L1, L8
        environment.promote(2);
        environment.grant(1, 5);
        environment.member.holdProposals();
        environment.passSeconds(6);
        var waiting = environment.keepAliveLater(1);
        environment.settle();
        environment.demote(3);
        LessorFixture.assertRefused(EtcdError.LEADER_CHANGED, waiting);
        environment.member.releaseProposals(); // the revocation under way ends
        assertFalse(environment.exists(1));
        environment.grant(2, 5);
        environment.member.takeProposed();
        environment.passSeconds(60);
        assertEquals(List.of(), environment.member.takeProposed());
        environment.promote(5);
        environment.passSeconds(7);
        assertFalse(environment.exists(2));
    }

    @Test
    void questionsThatMeetADemotion_areToldSo() { // spec L-12: the next leader is to answer
        environment.member.holdReads();
        environment.promote(2);
        var keepAlive = environment.keepAliveLater(1);
        var question = environment.ask(reply -> new Lessor.TimeToLive(1, false, reply));
        environment.settle();
        environment.demote(0);
        LessorFixture.assertRefused(EtcdError.LEADER_CHANGED, keepAlive);
        LessorFixture.assertRefused(EtcdError.LEADER_CHANGED, question);
    }

    @Test
    void sleepingLeader_confirmsBeforeItRenewsOrRevokes() { // spec L-13, faults L1
        environment.promote(2);
        environment.grant(1, 5);
        environment.grant(2, 60);
        environment.member.holdReads();
        environment.member.takeProposed();
        environment.sleep(Duration.ofSeconds(20));
        var keepAlive = environment.keepAliveLater(2);
        environment.passSeconds(2);
        assertFalse(keepAlive.isDone());
        assertEquals(List.of(), environment.member.takeProposed());
        environment.member.releaseReads();
        assertEquals(
                60, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        environment.passSeconds(1);
        assertFalse(environment.exists(1));
    }

    @Test
    void leadershipSeenBeforeThePromotion_makesRequestsWaitForIt() {
        environment.grant(1, 10);
        environment.member.lead(2);
        var early = environment.keepAliveLater(1);
        environment.settle();
        assertFalse(early.isDone());
        environment.promote(2);
        assertEquals(10, LessorFixture.ok(LeaseKeepAliveResponse.class, early).getTTL());
        environment.demote(0);
        environment.member.lead(3);
        var lost = environment.keepAliveLater(1);
        environment.settle();
        environment.member.follow(0, 4);
        environment.pass(Duration.ofMillis(500));
        LessorFixture.assertRefused(EtcdError.LEADER_CHANGED, lost);
    }

    @Test
    void restartedMember_knowsItsLeases() { // spec L-18
        var engine = new MemoryBackend();
        try (var before = new LessorFixture(new SingleMemberLog(engine))) {
            before.grant(1, 100);
            before.put("k", 1);
            before.member.flush();
            try (var after = new LessorFixture(new SingleMemberLog(engine))) {
                after.promote(3);
                assertEquals(101, after.timeToLive(1).getTTL());
                assertEquals(1, after.timeToLive(1).getKeysCount());
            }
        }
    }

    @Test
    void longLease_isCheckpointed_andTheNextLeaderGoesOnFromThere() { // spec L-7, faults L2
        environment.promote(2);
        environment.grant(1, 1000);
        environment.grant(2, 299);
        environment.grant(3, 301);
        environment.member.takeProposed();
        environment.passSeconds(290);
        assertEquals(List.of(), environment.member.takeProposed());
        environment.keepAlive(2);
        environment.passSeconds(11);
        assertEquals(
                List.of(LeaseCheckpoint.newBuilder()
                        .setID(1)
                        .setRemainingTTL(701)
                        .build()),
                checkpoints());
        environment.passSeconds(100);
        environment.demote(3);
        environment.promote(4);
        // At most the time that was left at the checkpoint, plus an election timeout.
        assertEquals(702, environment.timeToLive(1).getTTL());
    }

    @Test
    void keepAlive_clearsTheCheckpointBeforeItIsAnswered() { // spec L-7
        environment.promote(2);
        environment.grant(1, 1000);
        environment.passSeconds(301);
        environment.member.takeProposed();
        environment.member.holdProposals();
        var keepAlive = environment.keepAliveLater(1);
        environment.settle();
        assertFalse(keepAlive.isDone());
        environment.member.releaseProposals();
        assertEquals(
                1000, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        assertEquals(List.of(LeaseCheckpoint.newBuilder().setID(1).build()), checkpoints());
        environment.keepAlive(1);
        assertEquals(List.of(), environment.member.takeProposed()); // nothing left to clear
        environment.demote(3);
        environment.promote(4);
        assertEquals(1001, environment.timeToLive(1).getTTL());
    }

    @Test
    void deposedLeaderThatDoesNotKnowYet_endsNothing_andRecordsNothing() { // spec L-7, faults L1
        environment.promote(2);
        environment.grant(1, 5);
        environment.grant(2, 1000);
        environment.member.takeProposed();
        environment.member.follow(3, 3);
        environment.passSeconds(301);
        assertTrue(environment.exists(1));
        assertEquals(List.of(), environment.member.takeProposed());
    }

    @Test
    void deposedLeaderThatDoesNotKnowYet_renewsNothingWhoseCheckpointIsToBeCleared() { // spec L-12
        environment.promote(2);
        environment.grant(1, 1000);
        environment.passSeconds(301);
        environment.member.follow(3, 3);
        LessorFixture.assertRefused(EtcdError.LEADER_CHANGED, environment.keepAliveLater(1));
    }

    private List<LeaseCheckpoint> checkpoints() {
        return environment.member.takeProposed().stream()
                .filter(InternalRaftRequest::hasLeaseCheckpoint)
                .flatMap(request -> request.getLeaseCheckpoint().getCheckpointsList().stream())
                .toList();
    }

    @Test
    void failedLessor_beginsAnewFromTheAppliedState() {
        environment.promote(2);
        environment.grant(1, 10);
        environment.passSeconds(5);
        environment.lessor.tell(new Lessor.KeepAlive(1, outcome -> {
            throw new IllegalStateException("the API layer broke its promise");
        }));
        environment.settle();
        assertEquals(11, environment.timeToLive(1).getTTL()); // as after a change of leader
        environment.passSeconds(12);
        assertFalse(environment.exists(1));
    }

    @Test
    void checkpointDueWhileAClearIsUnderWay_doesNotOutlastTheRenewal() { // spec L-2, L-7
        environment.promote(2);
        environment.grant(1, 2000);
        environment.passSeconds(301);
        environment.member.holdProposals(); // a slow disk
        var keepAlive = environment.keepAliveLater(1);
        environment.passSeconds(302);
        environment.member.releaseProposals();
        assertEquals(
                2000, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        environment.demote(3);
        environment.promote(4);
        assertEquals(2001, environment.timeToLive(1).getTTL());
    }

    @Test
    void expiryUnderWay_sparesANewLeaseWithTheSameId() { // spec L-2
        environment.member.enableAllFeatures();
        environment.promote(2);
        environment.grant(1, 5);
        environment.member.holdProposals();
        environment.passSeconds(6);
        environment.revoke(1);
        environment.grant(1, 60);
        environment.member.releaseProposals();
        environment.passSeconds(59);
        assertTrue(environment.exists(1));
        environment.passSeconds(2);
        assertFalse(environment.exists(1));
    }

    @Test
    void checkpointUnderWay_sparesANewLeaseWithTheSameId() { // spec L-2, L-7
        environment.member.enableAllFeatures();
        environment.promote(2);
        environment.grant(1, 1000);
        environment.member.holdProposals();
        environment.passSeconds(301);
        environment.revoke(1);
        environment.grant(1, 1000);
        environment.member.releaseProposals();
        environment.demote(3);
        environment.promote(4);
        assertEquals(1001, environment.timeToLive(1).getTTL());
    }

    @Test
    void lessorRestartsWithAnExpiryUnderWay_doesNotRenewThatLease() { // spec L-2
        environment.promote(2);
        environment.grant(1, 5);
        environment.grant(2, 60);
        environment.member.holdProposals();
        environment.passSeconds(6);
        environment.lessor.tell(new Lessor.KeepAlive(2, outcome -> {
            throw new IllegalStateException("restarts the lessor");
        }));
        var keepAlive = environment.keepAliveLater(1);
        environment.settle();
        environment.member.releaseProposals();
        assertEquals(
                0, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
    }
}
