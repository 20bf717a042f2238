package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec L-2, L-4, L-5, L-8, L-12: when leases end. */
class LessorExpiryTest {
    private final LessorFixture environment = LessorFixture.leading();

    @AfterEach
    void close() {
        environment.close();
    }

    @Test
    void lease_livesAtLeastItsTime_andLittleLonger() { // spec L-2
        environment.grant(1, 10);
        environment.pass(Duration.ofSeconds(10));
        assertTrue(environment.exists(1));
        environment.passSeconds(1);
        assertFalse(environment.exists(1));
    }

    @Test
    void timer_runsByItself() {
        environment.grant(1, 2);
        environment.letTimerRun(Duration.ofSeconds(1));
        environment.letTimerRun(Duration.ofSeconds(1));
        assertTrue(environment.exists(1));
        environment.letTimerRun(Duration.ofSeconds(1));
        assertFalse(environment.exists(1));
    }

    @Test
    void leaseThatEndedWhileTheProcessSlept_waitsForProofOfLeadershipOnly() { // spec L-5, L-13
        environment.grant(1, 5);
        environment.sleep(Duration.ofSeconds(6));
        environment.pass(LessorFixture.SETTINGS.tick());
        assertFalse(environment.exists(1));
    }

    @Test
    void shortestLease_isTheMinimum() { // spec L-2, OP-98
        environment.grant(1, 0);
        environment.passSeconds(2);
        assertTrue(environment.exists(1));
        environment.passSeconds(1);
        assertFalse(environment.exists(1));
    }

    @Test
    void longestLease_neverOverflows() { // spec L-2, faults L4
        environment.grant(1, 9_000_000_000L);
        assertEquals(9_000_000_000L, environment.timeToLive(1).getTTL());
        assertEquals(9_000_000_000L, environment.keepAlive(1).getTTL());
        environment.passSeconds(60);
        assertTrue(environment.exists(1));
        assertEquals(8_999_999_940L, environment.timeToLive(1).getTTL());
    }

    @Test
    void expiry_takesTheKeysAlong() { // spec L-4, R-10
        environment.grant(1, 5);
        environment.put("a", 1);
        environment.put("b", 1);
        long before = environment.member.state().store().revision();
        environment.passSeconds(6);
        assertEquals(before + 1, environment.member.state().store().revision());
        assertEquals(0, environment.member.state().store().keyCount());
    }

    @Test
    void keepAlive_postponesExpiry() { // spec L-10
        environment.grant(1, 5);
        for (int i = 0; i < 10; i++) {
            environment.passSeconds(4);
            assertEquals(5, environment.keepAlive(1).getTTL());
        }
        environment.passSeconds(5);
        assertTrue(environment.exists(1));
        environment.passSeconds(1);
        assertFalse(environment.exists(1));
    }

    @Test
    void manyAtOnce_areRevokedAsFastAsTheLogTakesThem_aHundredAtATime() { // spec L-5, faults L9
        for (int i = 1; i <= 700; i++) environment.grant(i, 5);
        environment.member.takeProposed();
        environment.member.holdProposals();
        environment.pass(Duration.ofMillis(5500));
        assertEquals(100, environment.member.heldProposals());
        for (int i = 0; i < 600; i++) {
            assertTrue(environment.member.applyHeld());
            environment.settle();
            assertEquals(100, environment.member.heldProposals());
        }
        while (environment.member.heldProposals() > 0) {
            environment.member.applyHeld();
            environment.settle();
        }
        assertEquals(700, environment.member.takeProposed().size());
        environment.awaitNoLeases();
    }

    @Test
    void refusedRevocation_isTriedAgain() { // spec L-5, faults L7
        environment.grant(1, 5);
        environment.member.refuseProposals(EtcdError.TOO_MANY_REQUESTS);
        environment.passSeconds(8);
        assertTrue(environment.exists(1));
        environment.member.refuseProposals(null);
        environment.pass(Duration.ofMillis(500));
        assertFalse(environment.exists(1));
    }

    @Test
    void revocationAndExpiryRacing_revokeOnce() { // faults L8
        environment.grant(1, 5);
        environment.member.holdProposals();
        environment.passSeconds(6);
        environment.revoke(1);
        environment.member.releaseProposals(); // the second revocation finds no lease
        environment.grant(1, 5);
        environment.passSeconds(4);
        assertTrue(environment.exists(1));
        assertEquals(5, environment.keepAlive(1).getTTL());
    }

    @Test
    void expiredLease_isStillThereUntilRevoked() { // spec L-8, L-12
        environment.grant(1, 5);
        environment.member.holdProposals();
        environment.passSeconds(7);
        environment.put("late", 1);
        assertEquals(0, environment.timeToLive(1).getTTL());
        assertEquals(5, environment.timeToLive(1).getGrantedTTL());
        var waiting = environment.keepAliveLater(1);
        environment.settle();
        assertFalse(waiting.isDone());
        environment.member.releaseProposals();
        var answer = LessorFixture.ok(LeaseKeepAliveResponse.class, waiting);
        assertEquals(0, answer.getTTL());
        assertEquals(1, answer.getID());
        assertNull(environment.member.state().store().getAt(ByteString.copyFromUtf8("late"), 99));
    }

    @Test
    void keepAliveAfterTheEnd_butBeforeTheTick_waitsToo() { // spec L-12: never renewed once it ended
        environment.grant(1, 5);
        environment.pass(Duration.ofSeconds(5));
        environment.sleep(Duration.ofMillis(100));
        var waiting = environment.keepAliveLater(1);
        environment.settle();
        assertFalse(waiting.isDone());
        environment.pass(Duration.ofMillis(500));
        assertEquals(0, LessorFixture.ok(LeaseKeepAliveResponse.class, waiting).getTTL());
    }

    @Test
    void grantAgainAfterTheEnd_isANewLease() {
        environment.grant(1, 5);
        environment.passSeconds(6);
        assertFalse(environment.exists(1));
        environment.grant(1, 100);
        environment.passSeconds(50);
        assertNotNull(environment.member.state().leases().find(1));
        assertEquals(50, environment.timeToLive(1).getTTL());
    }
}
