package io.actd.actors.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.member.ManualClock;
import io.actd.protocol.peer.PeerProto.Health;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A peer counts as disconnected after more than two seconds without a message. */
class PeerConnectionsTest {
    private static final long SECOND = 1_000_000_000L;

    private final ManualClock clock = new ManualClock();
    private final PeerConnections connections = new PeerConnections(clock, Duration.ofSeconds(2));

    private void receiveAt(long... times) {
        for (long at : times) {
            clock.set(Duration.ofSeconds(at));
            connections.recordMessage(2);
        }
    }

    @Test
    void messagesResumeAfterIdleTimeout_connectionTimeRestarts() { // spec OP-55
        receiveAt(0, 2, 10, 12);
        assertTrue(connections.isConnected(2));
        assertEquals(2 * SECOND, connections.connectedNanos(2));
    }

    @Test
    void peerAnnouncesShutdown_isDisconnectedUntilNextMessage() { // spec OP-62
        receiveAt(0, 1);
        connections.recordShutdown(2);
        assertFalse(connections.isConnected(2));
        assertEquals(1, connections.disconnects(2));
        receiveAt(2);
        assertTrue(connections.isConnected(2));
        assertEquals(0, connections.connectedNanos(2));
        assertEquals(1, connections.disconnects(2));
    }

    private void reportSilence(int seconds) {
        var measured = Health.newBuilder().setSilenceMillis(seconds * 1000).build();
        connections.recordHealth(2, new HealthReport(measured, Set.of()));
    }

    @Test
    void peerReportsSilenceFromBeforeARestart_onlyTheTimeSinceItsFirstMessageCounts() {
        receiveAt(10);
        reportSilence(60);
        assertEquals(0, connections.unheardNanos(2));
        receiveAt(12);
        reportSilence(62);
        assertEquals(2 * SECOND, connections.unheardNanos(2));
    }

    @Test
    void linkRecoversInOneDirection_theWholeReportedSilenceCounts() {
        receiveAt(0, 10);
        reportSilence(10);
        assertEquals(10 * SECOND, connections.unheardNanos(2));
    }

    @Test
    void peerDisconnects_isCountedOnce() { // spec operations.md §8.3
        assertEquals(0, connections.disconnects(2));
        receiveAt(0, 2);
        assertEquals(0, connections.disconnects(2));
        clock.set(Duration.ofSeconds(5));
        assertFalse(connections.isConnected(2));
        assertEquals(1, connections.disconnects(2));
        receiveAt(6, 7);
        assertEquals(1, connections.disconnects(2));
        receiveAt(20);
        assertEquals(2, connections.disconnects(2));
    }
}
