package io.actd.actors.api;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The peers that are connected to this member, and for how long without a break. A peer is connected while its messages
 * arrive; a member that has nothing else to send sends {@code PeerMessage.Alive} now and then. Thread-safe.
 */
public final class PeerConnections {
    /**
     * The times of a peer's first and last message without a break, in nanoseconds of the clock; replaced as a whole.
     *
     * @param disconnects how often the peer fell silent before {@code firstNanos}
     */
    private record Activity(long firstNanos, long lastNanos, long disconnects) {}

    private final ConcurrentHashMap<Long, Activity> byPeer = new ConcurrentHashMap<>();
    private final Clock clock;
    private final long idleTimeoutNanos;

    /** @param idleTimeout time without a message after which a peer counts as disconnected */
    public PeerConnections(Clock clock, Duration idleTimeout) {
        this.clock = clock;
        this.idleTimeoutNanos = idleTimeout.toNanos();
    }

    /** A message of this peer arrived. */
    public void recordMessage(long peer) {
        long now = clock.nanoTime();
        var previous = byPeer.get(peer);
        // Several channels of one peer may write at once, and either result is right.
        if (previous == null) byPeer.put(peer, new Activity(now, now, 0));
        else if (isIdle(previous, now)) byPeer.put(peer, new Activity(now, now, previous.disconnects() + 1));
        else byPeer.put(peer, new Activity(previous.firstNanos(), now, previous.disconnects()));
    }

    /** This peer said that it stops: it counts as silent until its next message. */
    public void recordShutdown(long peer) {
        long silentSince = clock.nanoTime() - idleTimeoutNanos - 1;
        byPeer.computeIfPresent(
                peer, (id, recordMessage) -> new Activity(silentSince, silentSince, recordMessage.disconnects()));
    }

    /** Forgets all other peers. */
    public void retain(Set<Long> peers) {
        byPeer.keySet().retainAll(peers);
    }

    public boolean isConnected(long peer) {
        return connectedNanos(peer) >= 0;
    }

    /** How long this peer has been connected without a break, in nanoseconds; negative if it is not connected. */
    public long connectedNanos(long peer) {
        var recordMessage = byPeer.get(peer);
        long now = clock.nanoTime();
        if (recordMessage == null || isIdle(recordMessage, now)) return -1;
        return Math.max(0, now - recordMessage.firstNanos());
    }

    private boolean isIdle(Activity recordMessage, long now) {
        return now - recordMessage.lastNanos() > idleTimeoutNanos;
    }

    /** How often this peer fell silent after it had been connected. */
    public long disconnects(long peer) {
        var recordMessage = byPeer.get(peer);
        if (recordMessage == null) return 0;
        return recordMessage.disconnects() + (isIdle(recordMessage, clock.nanoTime()) ? 1 : 0);
    }

    /** The peer of this set that has been connected longest; empty if none is connected. */
    public OptionalLong longestConnected(Set<Long> peers) {
        long longest = -1;
        var result = OptionalLong.empty();
        for (long peer : peers) {
            long nanos = connectedNanos(peer);
            if (nanos > longest) {
                longest = nanos;
                result = OptionalLong.of(peer);
            }
        }
        return result;
    }

    /** How many of these peers have been connected for at least that long. */
    public int countConnected(Set<Long> peers, long minNanos) {
        int connected = 0;
        for (long peer : peers) {
            if (connectedNanos(peer) >= minNanos) connected++;
        }
        return connected;
    }
}
