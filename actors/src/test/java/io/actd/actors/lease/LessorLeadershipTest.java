package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.ReadTask.Origin;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseCheckpoint;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.statemachine.lease.LeaseChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec L-5 to L-7, L-12, L-13, L-18: leader changes. */
class LessorLeadershipTest {
    private final LessorFixture fixture = new LessorFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void follower_expiresNothingAndRejectsRequests() { // spec L-5, L-13, L-17
        fixture.grant(1, 5);
        fixture.advanceSeconds(60);
        assertTrue(fixture.exists(1));
        LessorFixture.assertRejected(EtcdError.NOT_LEADER, fixture.keepAliveLater(1));
        LessorFixture.assertRejected(
                EtcdError.NOT_LEADER, fixture.ask(callback -> new Lessor.TimeToLive(1, Origin.LOCAL, callback)));
        assertEquals(List.of(1L), fixture.leases());
    }

    @Test
    void newLeader_grantsFullTtlPlusElectionTimeout() { // spec L-6
        fixture.grant(1, 10);
        fixture.advanceSeconds(8);
        fixture.promote(2);
        assertEquals(11, fixture.timeToLive(1).getTTL());
        fixture.advanceSeconds(11);
        assertTrue(fixture.exists(1));
        fixture.advanceSeconds(1);
        assertFalse(fixture.exists(1));
    }

    @Test
    void promotion_waitsUntilEverythingIsApplied() { // spec L-13, track record L4
        fixture.member.holdReads();
        fixture.promote(2);
        var keepAlive = fixture.keepAliveLater(1);
        fixture.grant(1, 10);
        fixture.settle();
        assertFalse(keepAlive.isDone());
        fixture.member.releaseReads();
        assertEquals(
                10, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        assertEquals(11, fixture.timeToLive(1).getTTL());
    }

    @Test
    void promotionUnconfirmed_rejectsRequestsAndRetries() { // errors.md: not a primary lessor
        fixture.grant(1, 10);
        fixture.member.holdReads();
        fixture.promote(2);
        var keepAlive = fixture.keepAliveLater(1);
        fixture.settle();
        fixture.member.rejectReads(EtcdError.TIMEOUT);
        fixture.member.releaseReads();
        assertEquals(
                10, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());

        fixture.demote(3);
        fixture.promote(4);
        var rejected = fixture.keepAliveLater(1);
        fixture.advance(Duration.ofMillis(500));
        LessorFixture.assertRejected(EtcdError.NOT_PRIMARY_LESSOR, rejected);
        fixture.member.rejectReads(null);
        fixture.advance(Duration.ofMillis(500));
        assertEquals(10, fixture.keepAlive(1).getTTL());
    }

    @Test
    void demotion_failsWaitersAndStopsExpiry() { // spec L-12, track record L1, L8
        fixture.promote(2);
        fixture.grant(1, 5);
        fixture.member.holdProposals();
        fixture.advanceSeconds(6);
        var waiting = fixture.keepAliveLater(1);
        fixture.settle();
        fixture.demote(3);
        LessorFixture.assertRejected(EtcdError.LEADER_CHANGED, waiting);
        fixture.member.releaseProposals(); // the revocation in flight completes
        assertFalse(fixture.exists(1));
        fixture.grant(2, 5);
        fixture.member.takeProposed();
        fixture.advanceSeconds(60);
        assertEquals(List.of(), fixture.member.takeProposed());
        fixture.promote(5);
        fixture.advanceSeconds(7);
        assertFalse(fixture.exists(2));
    }

    @Test
    void demotionWhileRequestsWait_failsThemAsLeaderChanged() { // spec L-12: the next leader serves them
        fixture.member.holdReads();
        fixture.promote(2);
        var keepAlive = fixture.keepAliveLater(1);
        var request = fixture.ask(callback -> new Lessor.TimeToLive(1, Origin.LOCAL, callback));
        fixture.settle();
        fixture.demote(0);
        LessorFixture.assertRejected(EtcdError.LEADER_CHANGED, keepAlive);
        LessorFixture.assertRejected(EtcdError.LEADER_CHANGED, request);
    }

    @Test
    void stalledLeader_confirmsBeforeItRenewsOrRevokes() { // spec L-13, track record L1
        fixture.promote(2);
        fixture.grant(1, 5);
        fixture.grant(2, 60);
        fixture.member.holdReads();
        fixture.member.takeProposed();
        fixture.advanceSeconds(4);
        fixture.stall(Duration.ofSeconds(20));
        var keepAlive = fixture.keepAliveLater(2);
        fixture.advanceSeconds(2);
        assertFalse(keepAlive.isDone());
        assertEquals(List.of(), fixture.member.takeProposed());
        fixture.member.releaseReads();
        assertEquals(
                60, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        fixture.advanceSeconds(1);
        assertFalse(fixture.exists(1));
    }

    @Test
    void stalledLeaderWithUnappliedWrites_confirmsWithoutWaitingForThem() { // spec L-13, track record L3
        fixture.promote(2);
        fixture.grant(1, 60);
        fixture.member.holdReadsOfWholeStore();
        fixture.stall(Duration.ofSeconds(20));
        assertEquals(
                60,
                LessorFixture.ok(LeaseKeepAliveResponse.class, fixture.keepAliveLater(1))
                        .getTTL());
    }

    @Test
    void leadershipSeenBeforeThePromotion_makesRequestsWaitForIt() {
        fixture.grant(1, 10);
        fixture.member.lead(2);
        var early = fixture.keepAliveLater(1);
        fixture.settle();
        assertFalse(early.isDone());
        fixture.promote(2);
        assertEquals(10, LessorFixture.ok(LeaseKeepAliveResponse.class, early).getTTL());
        fixture.demote(0);
        fixture.member.lead(3);
        var lost = fixture.keepAliveLater(1);
        fixture.settle();
        fixture.member.follow(0, 4);
        fixture.advance(Duration.ofMillis(500));
        LessorFixture.assertRejected(EtcdError.LEADER_CHANGED, lost);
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
    void longLease_nextLeaderContinuesFromCheckpoint() { // spec L-7, track record L2
        fixture.promote(2);
        fixture.grant(1, 1000);
        fixture.grant(2, 299);
        fixture.grant(3, 301);
        fixture.member.takeProposed();
        fixture.advanceSeconds(290);
        assertEquals(List.of(), fixture.member.takeProposed());
        fixture.keepAlive(2);
        fixture.advanceSeconds(11);
        assertEquals(
                List.of(LeaseCheckpoint.newBuilder()
                        .setID(1)
                        .setRemainingTTL(701)
                        .build()),
                checkpoints());
        fixture.advanceSeconds(100);
        fixture.demote(3);
        fixture.promote(4);
        // The checkpointed TTL, less the time since then.
        assertEquals(600, fixture.timeToLive(1).getTTL());
    }

    @Test
    void keepAlive_clearsCheckpointBeforeResponding() { // spec L-7
        fixture.promote(2);
        fixture.grant(1, 1000);
        fixture.advanceSeconds(301);
        fixture.member.takeProposed();
        fixture.member.holdProposals();
        var keepAlive = fixture.keepAliveLater(1);
        fixture.settle();
        assertFalse(keepAlive.isDone());
        fixture.member.releaseProposals();
        assertEquals(
                1000, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        assertEquals(List.of(LeaseCheckpoint.newBuilder().setID(1).build()), checkpoints());
        fixture.keepAlive(1);
        assertEquals(List.of(), fixture.member.takeProposed()); // nothing left to clear
        fixture.demote(3);
        fixture.promote(4);
        assertEquals(1001, fixture.timeToLive(1).getTTL());
    }

    @Test
    void unawareDeposedLeader_proposesNothing() { // spec L-7, track record L1
        fixture.promote(2);
        fixture.grant(1, 5);
        fixture.grant(2, 1000);
        fixture.member.takeProposed();
        fixture.member.follow(3, 3);
        fixture.advanceSeconds(301);
        assertTrue(fixture.exists(1));
        assertEquals(List.of(), fixture.member.takeProposed());
    }

    @Test
    void unawareDeposedLeader_doesNotRenewCheckpointedLease() { // spec L-12
        fixture.promote(2);
        fixture.grant(1, 1000);
        fixture.advanceSeconds(301);
        fixture.member.follow(3, 3);
        LessorFixture.assertRejected(EtcdError.LEADER_CHANGED, fixture.keepAliveLater(1));
    }

    private List<LeaseCheckpoint> checkpoints() {
        return fixture.member.takeProposed().stream()
                .filter(InternalRaftRequest::hasLeaseCheckpoint)
                .flatMap(request -> request.getLeaseCheckpoint().getCheckpointsList().stream())
                .toList();
    }

    @Test
    void lessorFails_restartsFromAppliedState() {
        fixture.promote(2);
        fixture.grant(1, 10);
        fixture.advanceSeconds(5);
        fixture.lessor.tell(new Lessor.KeepAlive(1, Origin.LOCAL, outcome -> {
            throw new IllegalStateException("injected callback failure");
        }));
        fixture.settle();
        assertEquals(11, fixture.timeToLive(1).getTTL()); // as after a change of leader
        fixture.advanceSeconds(12);
        assertFalse(fixture.exists(1));
    }

    @Test
    void checkpointDueDuringClear_doesNotOutlastRenewal() { // spec L-2, L-7
        fixture.promote(2);
        fixture.grant(1, 2000);
        fixture.advanceSeconds(301);
        fixture.member.holdProposals(); // a slow disk
        var keepAlive = fixture.keepAliveLater(1);
        fixture.advanceSeconds(302);
        fixture.member.releaseProposals();
        assertEquals(
                2000, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
        fixture.demote(3);
        fixture.promote(4);
        assertEquals(2001, fixture.timeToLive(1).getTTL());
    }

    @Test
    void revocationInFlight_sparesNewLeaseWithSameId() { // spec L-2
        fixture.member.enableAllFeatures();
        fixture.promote(2);
        fixture.grant(1, 5);
        fixture.member.holdProposals();
        fixture.advanceSeconds(6);
        fixture.revoke(1);
        fixture.grant(1, 60);
        fixture.member.releaseProposals();
        fixture.advanceSeconds(59);
        assertTrue(fixture.exists(1));
        fixture.advanceSeconds(2);
        assertFalse(fixture.exists(1));
    }

    @Test
    void checkpointInFlight_sparesNewLeaseWithSameId() { // spec L-2, L-7
        fixture.member.enableAllFeatures();
        fixture.promote(2);
        fixture.grant(1, 1000);
        fixture.member.holdProposals();
        fixture.advanceSeconds(301);
        fixture.revoke(1);
        fixture.grant(1, 1000);
        fixture.member.releaseProposals();
        fixture.demote(3);
        fixture.promote(4);
        assertEquals(1001, fixture.timeToLive(1).getTTL());
    }

    @Test
    void restartWithRevocationInFlight_doesNotRenewThatLease() { // spec L-2
        fixture.promote(2);
        fixture.grant(1, 5);
        fixture.grant(2, 60);
        fixture.member.holdProposals();
        fixture.advanceSeconds(6);
        fixture.lessor.tell(new Lessor.KeepAlive(2, Origin.LOCAL, outcome -> {
            throw new IllegalStateException("restarts the lessor");
        }));
        var keepAlive = fixture.keepAliveLater(1);
        fixture.settle();
        fixture.member.releaseProposals();
        assertEquals(
                0, LessorFixture.ok(LeaseKeepAliveResponse.class, keepAlive).getTTL());
    }

    @Test
    void newLeader_checkpointsOnlyLeasesWithoutRenewalForHalfTheirTtl() {
        fixture.grant(1, 10);
        fixture.grant(2, 10);
        fixture.promote(2);
        fixture.advanceSeconds(4);
        fixture.keepAlive(1);
        fixture.advanceSeconds(6);
        assertEquals(
                List.of(2L), checkpoints().stream().map(LeaseCheckpoint::getID).toList());
    }

    @Test
    void noLeader_timeDoesNotCountAgainstCheckpointedLease() { // spec L-5
        checkpointAfterPromotion();
        fixture.demote(0);
        fixture.advanceSeconds(60);
        fixture.promote(4);
        assertEquals(7, fixture.timeToLive(1).getTTL());
    }

    @Test
    void keepAliveOfCheckpointedLease_needsNoReadBesidesItsCommit() {
        fixture.member.addVoters();
        checkpointAfterPromotion();
        fixture.member.holdReads();
        assertEquals(10, fixture.keepAlive(1).getTTL());
    }

    @Test
    void logRejectsTheClear_leaseDoesNotExpireMeanwhile() {
        checkpointAfterPromotion();
        fixture.member.rejectProposals(EtcdError.TOO_MANY_REQUESTS);
        LessorFixture.assertRejected(EtcdError.TOO_MANY_REQUESTS, fixture.keepAliveLater(1));
        fixture.member.rejectProposals(null);
        fixture.advanceSeconds(9);
        assertEquals(10, fixture.keepAlive(1).getTTL());
    }

    @Test
    void laterCheckpointIsAppliedUnnoticed_deadlineOfTheClearedOneIsVoid() { // spec L-2
        checkpointAfterPromotion();
        fixture.member.onChanges(changes -> {}); // as if they were in a snapshot
        fixture.keepAlive(1);
        fixture.promote(3);
        fixture.advanceSeconds(5);
        fixture.promote(4);
        assertEquals(9, fixture.timeToLive(1).getTTL());
    }

    @Test
    void changesArriveAfterTheCheckpoint_renewalStillClearsIt() { // spec L-2
        fixture.member.enableAllFeatures();
        var late = new ArrayList<LeaseChange>();
        fixture.member.onChanges(late::addAll);
        fixture.grant(1, 10);
        fixture.revoke(1);
        checkpointAfterPromotion();
        fixture.lessor.tell(new Lessor.Changed(List.copyOf(late)));
        fixture.keepAlive(1);
        fixture.promote(3);
        assertEquals(11, fixture.timeToLive(1).getTTL());
    }

    /** Leaves lease 1 with a TTL of 10 s, and a checkpoint of 6 s. */
    private void checkpointAfterPromotion() {
        fixture.grant(1, 10);
        fixture.promote(2);
        fixture.advanceSeconds(5);
    }
}
