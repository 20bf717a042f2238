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
     * @param breaks how often the peer fell silent before {@code firstNanos}
     */
    private record Heard(long firstNanos, long lastNanos, long breaks) {}

    private final ConcurrentHashMap<Long, Heard> byPeer = new ConcurrentHashMap<>();
    private final Clock clock;
    private final long silenceNanos;

    /** @param silence time without a message after which a peer counts as disconnected */
    public PeerConnections(Clock clock, Duration silence) {
        this.clock = clock;
        this.silenceNanos = silence.toNanos();
    }

    /** A message of this peer arrived. */
    public void heard(long peer) {
        long now = clock.nanoTime();
        var before = byPeer.get(peer);
        // Several channels of one peer may write at once, and either result is right.
        if (before == null) byPeer.put(peer, new Heard(now, now, 0));
        else if (isSilent(before, now)) byPeer.put(peer, new Heard(now, now, before.breaks() + 1));
        else byPeer.put(peer, new Heard(before.firstNanos(), now, before.breaks()));
    }

    /** This peer said that it stops: it counts as silent until its next message. */
    public void left(long peer) {
        long silentSince = clock.nanoTime() - silenceNanos - 1;
        byPeer.computeIfPresent(peer, (id, heard) -> new Heard(silentSince, silentSince, heard.breaks()));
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
        var heard = byPeer.get(peer);
        long now = clock.nanoTime();
        if (heard == null || isSilent(heard, now)) return -1;
        return Math.max(0, now - heard.firstNanos());
    }

    private boolean isSilent(Heard heard, long now) {
        return now - heard.lastNanos() > silenceNanos;
    }

    /** How often this peer fell silent after it had been connected. */
    public long breaks(long peer) {
        var heard = byPeer.get(peer);
        if (heard == null) return 0;
        return heard.breaks() + (isSilent(heard, clock.nanoTime()) ? 1 : 0);
    }

    /** The peer of this set that has been connected longest; empty if none is connected. */
    public OptionalLong longestConnected(Set<Long> peers) {
        long longest = -1;
        var found = OptionalLong.empty();
        for (long peer : peers) {
            long nanos = connectedNanos(peer);
            if (nanos > longest) {
                longest = nanos;
                found = OptionalLong.of(peer);
            }
        }
        return found;
    }

    /** How many of these peers have been connected for at least that long. */
    public int count(Set<Long> peers, long atLeastNanos) {
        int connected = 0;
        for (long peer : peers) {
            if (connectedNanos(peer) >= atLeastNanos) connected++;
        }
        return connected;
    }
}
