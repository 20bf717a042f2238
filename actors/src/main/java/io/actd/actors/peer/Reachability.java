package io.actd.actors.peer;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The peers as Pekko Cluster sees them: advice for a {@code MembershipController}, and a metric. It never affects a
 * quorum.
 *
 * @param joined whether this member has joined the Pekko cluster
 * @param peers sorted by member ID, compared as unsigned
 */
public record Reachability(boolean joined, List<Peer> peers) {
    /** The initial value, before this member has joined. */
    public static final Reachability NONE = new Reachability(false, List.of());

    public Reachability {
        peers = List.copyOf(peers);
    }

    /**
     * The status of one peer.
     *
     * @param address the address of its actor system
     * @param state Pekko's member status, or null if the Pekko cluster does not know it or has downed it
     * @param reachable whether it is in the Pekko cluster, no node reports it as unreachable, and this member is
     *     connected to it
     * @param zone empty if it has none, or is absent
     * @param outdated whether another node runs a newer release
     */
    public record Peer(
            long memberId, String address, @Nullable String state, boolean reachable, String zone, boolean outdated) {}

    /** Returns whether that member is known and reachable. */
    public boolean isReachable(long memberId) {
        return find(memberId).filter(Peer::reachable).isPresent();
    }

    /** Returns whether that member is known to run an older release than another one. */
    public boolean isOutdated(long memberId) {
        return find(memberId).filter(Peer::outdated).isPresent();
    }

    /** Returns the zone of that member; empty if it is unknown. */
    public String zoneOf(long memberId) {
        return find(memberId).map(Peer::zone).orElse("");
    }

    /** Returns Pekko's status of that member, {@code Unreachable} or {@code Absent}. */
    public String stateOf(long memberId) {
        var state = find(memberId).map(Peer::state);
        return state.map(known -> isReachable(memberId) ? known : "Unreachable").orElse("Absent");
    }

    private Optional<Peer> find(long memberId) {
        return peers.stream().filter(peer -> peer.memberId() == memberId).findAny();
    }
}
