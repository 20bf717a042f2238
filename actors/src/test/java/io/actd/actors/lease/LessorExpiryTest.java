package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.statemachine.operation.Command;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec L-2, L-4, L-5, L-8, L-12: when leases expire. */
class LessorExpiryTest {
    private final LessorFixture fixture = LessorFixture.leading();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void leaseGranted_expiresJustAfterItsTtl() { // spec L-2
        fixture.grant(1, 10);
        fixture.advance(Duration.ofSeconds(10));
        assertTrue(fixture.exists(1));
        fixture.advanceSeconds(1);
        assertFalse(fixture.exists(1));
    }

    @Test
    void timerFires_expiresLease() {
        fixture.grant(1, 2);
        for (int i = 0; i < 4; i++) fixture.letTimerRun(LessorFixture.SETTINGS.tick());
        assertTrue(fixture.exists(1));
        fixture.letTimerRun(LessorFixture.SETTINGS.tick());
        assertFalse(fixture.exists(1));
    }

    @Test
    void processIsPaused_pauseDoesNotCountAgainstLeases() {
        fixture.grant(1, 5);
        fixture.grant(2, 5);
        fixture.advance(Duration.ofMillis(4900));
        fixture.stall(Duration.ofSeconds(60));
        fixture.advance(LessorFixture.SETTINGS.tick());
        assertEquals(5, fixture.keepAlive(1).getTTL());
        fixture.advance(LessorFixture.SETTINGS.tick());
        assertEquals(List.of(1L), fixture.leases());
    }

    @Test
    void shortPausesDelayEachTick_leaseExpiresOnTime() {
        fixture.grant(1, 5);
        fixture.advance(LessorFixture.SETTINGS.tick());
        for (int i = 0; i < 30; i++) {
            fixture.stall(Duration.ofMillis(100));
            fixture.letTimerRun(Duration.ofMillis(100));
        }
        assertFalse(fixture.exists(1));
    }

    @Test
    void everyTickIsLate_leaseStillExpires() { // spec L-5, L-13
        fixture.grant(1, 5);
        for (int i = 0; i < 12; i++) {
            fixture.stall(Duration.ofSeconds(1));
            fixture.advance(LessorFixture.SETTINGS.tick());
        }
        assertFalse(fixture.exists(1));
    }

    @Test
    void zeroTtl_getsTheMinimum() { // spec L-2, OP-98
        fixture.grant(1, 0);
        fixture.advanceSeconds(2);
        assertTrue(fixture.exists(1));
        fixture.advanceSeconds(1);
        assertFalse(fixture.exists(1));
    }

    @Test
    void longestLease_neverOverflows() { // spec L-2, track record L4
        fixture.grant(1, 9_000_000_000L);
        assertEquals(9_000_000_000L, fixture.timeToLive(1).getTTL());
        assertEquals(9_000_000_000L, fixture.keepAlive(1).getTTL());
        fixture.advanceSeconds(60);
        assertTrue(fixture.exists(1));
        assertEquals(8_999_999_940L, fixture.timeToLive(1).getTTL());
    }

    @Test
    void expiry_deletesAttachedKeys() { // spec L-4, R-10
        fixture.grant(1, 5);
        fixture.put("a", 1);
        fixture.put("b", 1);
        long before = fixture.member.state().store().revision();
        fixture.advanceSeconds(6);
        assertEquals(before + 1, fixture.member.state().store().revision());
        assertEquals(0, fixture.member.state().store().keyCount());
    }

    @Test
    void keepAlive_postponesExpiry() { // spec L-10
        fixture.grant(1, 5);
        for (int i = 0; i < 10; i++) {
            fixture.advanceSeconds(4);
            assertEquals(5, fixture.keepAlive(1).getTTL());
        }
        fixture.advanceSeconds(5);
        assertTrue(fixture.exists(1));
        fixture.advanceSeconds(1);
        assertFalse(fixture.exists(1));
    }

    @Test
    void manyLeasesExpire_atMostHundredRevocationsInFlight() { // spec L-5, track record L9
        for (int i = 1; i <= 700; i++) fixture.grant(i, 5);
        fixture.member.takeProposed();
        fixture.member.holdProposals();
        fixture.advance(Duration.ofMillis(5500));
        assertEquals(100, fixture.member.heldProposals());
        for (int i = 0; i < 600; i++) {
            assertTrue(fixture.member.applyHeld());
            fixture.settle();
            assertEquals(100, fixture.member.heldProposals());
        }
        while (fixture.member.heldProposals() > 0) {
            fixture.member.applyHeld();
            fixture.settle();
        }
        assertEquals(700, fixture.member.takeProposed().size());
        fixture.awaitNoLeases();
    }

    @Test
    void manyLeasesExpireWhileEachWriteTakesASecond_needTwoRoundTrips() {
        for (int i = 1; i <= 1000; i++) fixture.grant(i, 5);
        fixture.member.holdProposals();
        fixture.advance(Duration.ofMillis(5500));
        for (int roundTrip = 0; roundTrip < 2; roundTrip++) {
            fixture.advanceSeconds(1);
            for (int held = fixture.member.heldProposals(); held > 0; held--) fixture.member.applyHeld();
            fixture.settle();
        }
        assertEquals(List.of(), fixture.leases());
    }

    @Test
    void leasesWithManyKeysExpire_areRevokedOneAtATime() {
        for (int lease = 1; lease <= 2; lease++) {
            fixture.grant(lease, 5);
            for (int i = 0; i < Command.MANY_KEYS; i++) fixture.put(lease + "/" + i, lease);
        }
        fixture.member.holdProposals();
        fixture.advanceSeconds(6);
        for (int i = 0; i < 2; i++) {
            assertEquals(1, fixture.member.heldProposals());
            fixture.member.applyHeld();
            fixture.settle();
        }
        fixture.awaitNoLeases();
    }

    @Test
    void rejectedRevocation_isRetried() { // spec L-5, track record L7
        fixture.grant(1, 5);
        fixture.member.rejectProposals(EtcdError.TOO_MANY_REQUESTS);
        fixture.advanceSeconds(8);
        assertTrue(fixture.exists(1));
        fixture.member.rejectProposals(null);
        fixture.advance(Duration.ofMillis(500));
        assertFalse(fixture.exists(1));
    }

    @Test
    void revocationAndExpiryRacing_revokeOnce() { // track record L8
        fixture.grant(1, 5);
        fixture.member.holdProposals();
        fixture.advanceSeconds(6);
        fixture.revoke(1);
        fixture.member.releaseProposals(); // the second revocation finds no lease
        fixture.grant(1, 5);
        fixture.advanceSeconds(4);
        assertTrue(fixture.exists(1));
        assertEquals(5, fixture.keepAlive(1).getTTL());
    }

    @Test
    void expiredLease_existsUntilRevoked() { // spec L-8, L-12
        fixture.grant(1, 5);
        fixture.member.holdProposals();
        fixture.advanceSeconds(7);
        fixture.put("late", 1);
        assertEquals(0, fixture.timeToLive(1).getTTL());
        assertEquals(5, fixture.timeToLive(1).getGrantedTTL());
        var waiting = fixture.keepAliveLater(1);
        fixture.settle();
        assertFalse(waiting.isDone());
        fixture.member.releaseProposals();
        var response = LessorFixture.ok(LeaseKeepAliveResponse.class, waiting);
        assertEquals(0, response.getTTL());
        assertEquals(1, response.getID());
        assertNull(fixture.member.state().store().getAt(ByteString.copyFromUtf8("late"), 99));
    }

    @Test
    void keepAliveBetweenExpiryAndTick_waitsForRevocation() { // spec L-12: an expired lease is never renewed
        fixture.grant(1, 5);
        fixture.advance(Duration.ofSeconds(5));
        fixture.stall(Duration.ofMillis(100));
        var waiting = fixture.keepAliveLater(1);
        fixture.settle();
        assertFalse(waiting.isDone());
        fixture.advance(Duration.ofMillis(500));
        assertEquals(0, LessorFixture.ok(LeaseKeepAliveResponse.class, waiting).getTTL());
    }

    @Test
    void grantAfterExpiry_createsNewLease() {
        fixture.grant(1, 5);
        fixture.advanceSeconds(6);
        assertFalse(fixture.exists(1));
        fixture.grant(1, 100);
        fixture.advanceSeconds(50);
        assertNotNull(fixture.member.state().leases().find(1));
        assertEquals(50, fixture.timeToLive(1).getTTL());
    }

    @Test
    void manyLeasesOfOneClientExpire_laterLeaseOfAnotherIsRevokedNext() {
        for (int id = 1; id <= 1001; id++) {
            fixture.member.run(InternalRaftRequest.newBuilder()
                    .setClientHash(id <= 1000 ? 1 : 2)
                    .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(5)));
        }
        fixture.settle();
        fixture.advanceSeconds(2);
        fixture.keepAlive(1001);
        fixture.member.holdProposals();
        fixture.advanceSeconds(6);
        for (int left = fixture.member.heldProposals() + 2; left > 0; left--) {
            fixture.member.applyHeld();
            fixture.settle();
        }
        assertFalse(fixture.exists(1001));
        assertTrue(fixture.exists(1000));
    }
}
