package io.actd.actors.bootstrap;

import io.actd.persistence.state.cluster.MemberIds;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Tracks the cluster incarnation of each peer for a member without a WAL, and decides whether the member may join one
 * of them (ADR 8).
 *
 * <p>The new member can complete an incarnation's majority. If it chose the wrong one, such as a backup that was
 * restored onto one member of a running cluster, acknowledged writes would be lost. So it joins only if no responding
 * peer has another incarnation. An incarnation without a leader must meet two more conditions: every peer that accepts
 * connections has responded, and no peer had another incarnation when it last responded. An incarnation with a leader
 * already has its majority, so a hung peer does not block it.
 *
 * <p>Thread-safe.
 */
public final class PeerIncarnations {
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

        String error = "no response yet";
    }

    private final Map<String, Peer> peers = new TreeMap<>();

    /**
     * Starts with all peers pending.
     *
     * @param peerUrls one URL for each peer; the other methods throw {@link IllegalArgumentException} for any other URL
     */
    public PeerIncarnations(Collection<String> peerUrls) {
        peerUrls.forEach(url -> peers.put(url, new Peer()));
    }

    /** Replaces the set of peers. New ones are pending. */
    synchronized void setPeers(Set<String> peerUrls) {
        peers.keySet().retainAll(peerUrls);
        peerUrls.forEach(url -> peers.putIfAbsent(url, new Peer()));
    }

    /** Records that no connection to the peer could be opened. */
    public synchronized void onUnreachable(String url, String error) {
        recordFailure(url, Status.UNREACHABLE, error);
    }

    /** Records that the peer accepted a connection and that a request is being sent. */
    public synchronized void onConnected(String url) {
        if (peer(url).status == Status.UNREACHABLE) recordFailure(url, Status.PENDING, "no response yet");
    }

    /** Records that the peer accepted a connection but did not respond in time. */
    public synchronized void onTimeout(String url, String error) {
        recordFailure(url, Status.TIMED_OUT, error);
    }

    /**
     * Records the peer's response.
     *
     * @param incarnation the peer's incarnation ID; 0 if it has no WAL or belongs to an unrelated cluster
     */
    public synchronized void onResponse(String url, long incarnation) {
        peer(url).status = Status.RESPONDED;
        peer(url).incarnation = incarnation;
    }

    private void recordFailure(String url, Status status, String error) {
        peer(url).status = status;
        peer(url).error = error;
    }

    private Peer peer(String url) {
        var peer = peers.get(url);
        if (peer == null) throw new IllegalArgumentException(url + " is not a peer");
        return peer;
    }

    /** Returns whether the member may now join this incarnation, or register its disk there. */
    public synchronized boolean mayJoin(long incarnation, boolean hasLeader) {
        return peers.values().stream().allMatch(peer -> {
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
    public synchronized List<String> incarnations() {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().incarnation != 0)
                .collect(Collectors.groupingBy(
                        peer -> peer.getValue().incarnation,
                        TreeMap::new,
                        Collectors.mapping(Map.Entry::getKey, Collectors.joining(", "))))
                .entrySet()
                .stream()
                .map(urls -> "incarnation " + MemberIds.hex(urls.getKey()) + " at " + urls.getValue())
                .toList();
    }

    /** Returns a text {@code URL: error} for each peer that does not respond. */
    public synchronized List<String> errors() {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().status != Status.RESPONDED)
                .map(peer -> peer.getKey() + ": " + peer.getValue().error)
                .toList();
    }
}
