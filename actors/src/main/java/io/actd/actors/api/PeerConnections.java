package io.actd.actors.api;

import io.actd.persistence.environment.Clock;
import io.actd.protocol.ServerVersion;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which peers are connected to this member, and for how long without interruption. A peer counts as connected
 * while its messages keep arriving; an otherwise idle member periodically sends {@code Alive}. Thread-safe.
 */
public final class PeerConnections {
    /**
     * Clock times of the first and the last message of a peer's current connected period.
     *
     * @param disconnects how often the peer disconnected before {@code firstNanos}
     */
    private record Activity(long firstNanos, long lastNanos, long disconnects) {}

    private final ConcurrentHashMap<Long, Activity> byPeer = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<Long, ServerVersion> versions = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<Long, Long> heartbeatResponseNanos = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<Long, HealthReport> health = new ConcurrentHashMap<>();
    private final Clock clock;
    private final long idleTimeoutNanos;
    private volatile long raftMessageNanos;
    private volatile long raftResumedNanos;

    /**
     * Creates a tracker with no connected peers.
     *
     * @param idleTimeout time without a message after which a peer counts as disconnected
     */
    public PeerConnections(Clock clock, Duration idleTimeout) {
        this.clock = clock;
        this.idleTimeoutNanos = idleTimeout.toNanos();
        this.raftResumedNanos = clock.nanoTime() - Long.MAX_VALUE / 2;
    }

    /** Records that a message of any kind has arrived from this peer, which therefore counts as connected. */
    public void recordMessage(long peer) {
        long now = clock.nanoTime();
        var previous = byPeer.get(peer);
        // Several channels of one peer may race here; either result is correct.
        if (previous == null) byPeer.put(peer, new Activity(now, now, 0));
        else if (isIdle(previous, now)) byPeer.put(peer, new Activity(now, now, previous.disconnects() + 1));
        else byPeer.put(peer, new Activity(previous.firstNanos(), now, previous.disconnects()));
    }

    /** Records that a message of Raft has arrived from any peer. */
    public void recordRaftMessage() {
        long now = clock.nanoTime();
        if (raftMessageNanos != 0 && now - raftMessageNanos > idleTimeoutNanos / 2) raftResumedNanos = now;
        raftMessageNanos = now;
    }

    /** Returns the nanoseconds since messages of Raft last resumed after a silence of half the idle timeout. */
    public long nanosSinceRaftResumed() {
        return clock.nanoTime() - raftResumedNanos;
    }

    /** Returns for how long no message has arrived from this peer, in milliseconds; 0 if none ever has. */
    public int silenceMillis(long peer) {
        var known = byPeer.get(peer);
        return known == null ? 0 : Math.clamp((clock.nanoTime() - known.lastNanos()) / 1_000_000, 0, Integer.MAX_VALUE);
    }

    /**
     * Returns for how long a peer has not heard this member, as of its last report, in nanoseconds. The time before the
     * peer's first message does not count, because its first report may include the time for which this member was
     * down.
     */
    public long unheardNanos(long peer) {
        long reported = healthOf(peer).measured().getSilenceMillis() * 1_000_000L;
        var known = byPeer.get(peer);
        if (known == null || known.disconnects() > 0) return reported;
        return Math.min(reported, clock.nanoTime() - known.firstNanos());
    }

    /** Returns for how long a follower has not heard its leader, or a leader any follower, in nanoseconds. */
    public long nanosSinceRaftMessage() {
        return clock.nanoTime() - raftMessageNanos;
    }

    /** Records that this peer has responded to a heartbeat, so that Raft messages pass in both directions. */
    public void recordHeartbeatResponse(long peer) {
        heartbeatResponseNanos.put(peer, clock.nanoTime());
    }

    /**
     * Returns the time since this peer last responded to a heartbeat of this process; {@link Long#MAX_VALUE} if it
     * never has.
     */
    public long nanosSinceHeartbeatResponse(long peer) {
        var last = heartbeatResponseNanos.get(peer);
        return last == null ? Long.MAX_VALUE : clock.nanoTime() - last;
    }

    /** Records that this peer announced its shutdown. It counts as disconnected until its next message. */
    public void recordShutdown(long peer) {
        versions.remove(peer); // it may return with another one
        long silentSince = clock.nanoTime() - idleTimeoutNanos - 1;
        byPeer.computeIfPresent(peer, (id, known) -> new Activity(silentSince, silentSince, known.disconnects()));
    }

    public void recordVersion(long peer, ServerVersion version) {
        versions.put(peer, version);
    }

    /**
     * Returns the version that a peer has announced. It is null if there is none, or if the peer is disconnected and so
     * may return with an older one.
     */
    public @Nullable ServerVersion versionOf(long peer) {
        return isConnected(peer) ? versions.get(peer) : null;
    }

    /** Stops tracking all peers that are not in this set. */
    public void retain(Set<Long> peers) {
        byPeer.keySet().retainAll(peers);
        health.keySet().retainAll(peers);
        heartbeatResponseNanos.keySet().retainAll(peers);
    }

    /** Returns whether a message from this peer has arrived within the idle timeout and it has not shut down since. */
    public boolean isConnected(long peer) {
        return connectedNanos(peer) >= 0;
    }

    /**
     * Returns how long this peer has been connected without interruption, in nanoseconds; negative if it is not
     * connected.
     */
    public long connectedNanos(long peer) {
        var known = byPeer.get(peer);
        long now = clock.nanoTime();
        if (known == null || isIdle(known, now)) return -1;
        return Math.max(0, now - known.firstNanos());
    }

    private boolean isIdle(Activity known, long now) {
        return now - known.lastNanos() > idleTimeoutNanos;
    }

    /** Returns how often this peer has disconnected, including a current disconnection. */
    public long disconnects(long peer) {
        var known = byPeer.get(peer);
        if (known == null) return 0;
        return known.disconnects() + (isIdle(known, clock.nanoTime()) ? 1 : 0);
    }

    /** Records the report of a member, which may be this one. */
    public void recordHealth(long member, HealthReport report) {
        health.put(member, report);
    }

    /** Returns the last report of a member. It is current only while that member is connected. */
    public HealthReport healthOf(long member) {
        return health.getOrDefault(member, HealthReport.NONE);
    }
}
