package io.actd.actors.bootstrap;

import io.actd.persistence.state.MemberIds;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What a member without a log knows about the history of each peer, and whether it may join one of these histories (ADR 8).
 *
 * <p>The new member can give a history its majority. If it chose the wrong one, such as a backup that was restored onto one member
 * of a running cluster, acknowledged writes would vanish. So it joins only if no responding peer has another history. A history
 * without a leader must meet two more conditions: every peer that accepts connections has responded, and no peer had another
 * history when it last responded. A history with a leader has its majority already, so a hung peer does not block it.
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
        /** From its last response; 0 if it had none. */
        long incarnation;

        String error = "no response yet";
    }

    private final Map<String, Peer> peers = new TreeMap<>();

    /** @param peerUrls one URL for each other member; the other methods take these */
    public PeerIncarnations(Collection<String> peerUrls) {
        peerUrls.forEach(url -> peers.put(url, new Peer()));
    }

    /** No connection to the peer could be opened. */
    public synchronized void onUnreachable(String url, String error) {
        recordFailure(url, Status.UNREACHABLE, error);
    }

    /** The peer accepted a connection, and a request is sent now. */
    public synchronized void onConnected(String url) {
        if (peer(url).status == Status.UNREACHABLE) recordFailure(url, Status.PENDING, "no response yet");
    }

    /** The peer accepted a connection, but did not respond in time. */
    public synchronized void onTimeout(String url, String error) {
        recordFailure(url, Status.TIMED_OUT, error);
    }

    /** @param incarnation id of the peer's history; 0 if it has no log, or belongs to an unrelated cluster */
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

    /** Whether the member may join this history, or ask it for a place, now. */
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

    /** One text such as {@code history 1f at http://a:2380} for each history that the peers have reported. */
    public synchronized List<String> incarnations() {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().incarnation != 0)
                .collect(Collectors.groupingBy(
                        peer -> peer.getValue().incarnation,
                        TreeMap::new,
                        Collectors.mapping(Map.Entry::getKey, Collectors.joining(", "))))
                .entrySet()
                .stream()
                .map(urls -> "history " + MemberIds.hex(urls.getKey()) + " at " + urls.getValue())
                .toList();
    }

    /** One text {@code URL: error} for each peer that does not respond. */
    public synchronized List<String> errors() {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().status != Status.RESPONDED)
                .map(peer -> peer.getKey() + ": " + peer.getValue().error)
                .toList();
    }
}
