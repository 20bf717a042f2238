package io.actd.actors.bootstrap;

import io.actd.persistence.identity.MemberIds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Tracks the cluster incarnation of each peer for a member without a WAL, and decides whether the member may join one
 * of them (ADR 8).
 *
 * <p>The new member can complete an incarnation's majority. If it chose the wrong one, such as a backup that was
 * restored onto one member of a running cluster, acknowledged writes would be lost. So it joins only if no responding
 * peer has another incarnation. An incarnation without a leader must meet two more conditions: every peer that accepts
 * connections has responded, and no peer had another incarnation when it last responded. An incarnation with a leader
 * already has its majority, so a hung peer does not block it.
 */
final class PeerIncarnations {
    private enum Status {
        /** The first request, or the first since the peer was unreachable, is still running. */
        PENDING,
        UNREACHABLE,
        TIMED_OUT,
        RESPONDED
    }

    private static final class Peer {
        Status status = Status.PENDING;
        /** Incarnation ID in its last response; 0 for none. */
        long incarnation;
    }

    private final Supplier<List<String>> addresses;
    private final Map<String, Peer> peers = new TreeMap<>();

    /**
     * Creates a tracker to which no peer has responded yet.
     *
     * @param addresses supplies the current addresses of the peers; a new one is pending
     */
    PeerIncarnations(Supplier<List<String>> addresses) {
        this.addresses = addresses;
    }

    /** Records that no connection to the peer could be opened. */
    void onUnreachable(String address) {
        peer(address).status = Status.UNREACHABLE;
    }

    /** Records that the peer accepted a connection and that a request is being sent. */
    void onConnected(String address) {
        if (peer(address).status == Status.UNREACHABLE) peer(address).status = Status.PENDING;
    }

    /** Records that the peer accepted a connection but did not respond in time. */
    void onTimeout(String address) {
        peer(address).status = Status.TIMED_OUT;
    }

    /**
     * Records the peer's response.
     *
     * @param incarnation the peer's incarnation ID; 0 if it has no WAL or belongs to an unrelated cluster
     */
    void onResponse(String address, long incarnation) {
        peer(address).status = Status.RESPONDED;
        peer(address).incarnation = incarnation;
    }

    private Peer peer(String address) {
        return peers.computeIfAbsent(address, absent -> new Peer());
    }

    private Map<String, Peer> current() {
        var current = addresses.get();
        peers.keySet().retainAll(Set.copyOf(current));
        current.forEach(this::peer);
        return peers;
    }

    /** Returns whether the member may now join this incarnation, or register its disk there. */
    boolean mayJoin(long incarnation, boolean hasLeader) {
        return current().values().stream().allMatch(peer -> {
            boolean agrees = peer.incarnation == 0 || peer.incarnation == incarnation;
            return switch (peer.status) {
                case PENDING -> false;
                case TIMED_OUT -> hasLeader;
                case UNREACHABLE -> hasLeader || agrees;
                case RESPONDED -> agrees;
            };
        });
    }

    /**
     * Returns, for each reported incarnation, a text with its hexadecimal ID and the URLs of the peers that have it.
     */
    List<String> incarnations() {
        var byIncarnation = new TreeMap<Long, String>();
        current().forEach((address, peer) -> {
            if (peer.incarnation != 0) byIncarnation.merge(peer.incarnation, address, (all, next) -> all + ", " + next);
        });
        return byIncarnation.entrySet().stream()
                .map(urls -> "incarnation " + MemberIds.hex(urls.getKey()) + " at " + urls.getValue())
                .toList();
    }
}
