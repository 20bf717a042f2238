package io.actd.actors.corruption;

import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage.HashRequest;
import io.actd.actors.peer.PeerMessage.HashResponse;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.api.Member;
import java.time.Duration;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link HashComparison} at a time: requests the peers' hashes, repeats the requests, and gives up on peers that
 * do not respond. Confined to the {@link CorruptionChecker}.
 */
final class HashCollector {
    private static final long RESEND_NANOS = Duration.ofSeconds(1).toNanos();

    /** How long to wait for disconnected peers while no hash has a majority. */
    private static final long CONNECT_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

    private final MemberApi member;
    private final PeerTransport peers;
    private final Clock clock;
    private @Nullable HashComparison comparison;
    private long startedNanos;
    private long sentNanos;

    HashCollector(MemberApi member, PeerTransport peers, Clock clock) {
        this.member = member;

        this.peers = peers;
        this.clock = clock;
    }

    boolean isRunning() {
        return comparison != null;
    }

    /**
     * Starts a comparison and requests the peers' hashes; the caller supplies this member's. Returns false if a
     * comparison is running, the store is marked corrupt, or there is no peer.
     */
    boolean start(long revision, long compactedRevision, boolean urgent) {
        var state = member.state();
        // Replicas cannot decide the result, so a starting member does not wait for them.
        var all = state.members().all().stream()
                .map(Member::getID)
                .filter(id ->
                        !urgent || id == member.memberId() || !state.members().isReplica(id))
                .collect(Collectors.toSet());
        if (all.size() <= 1 || comparison != null || state.isCorrupt()) return false;
        comparison = new HashComparison(
                member.memberId(),
                revision,
                compactedRevision,
                state.membership().voters(),
                all);
        startedNanos = clock.nanoTime();
        sendRequests(comparison, urgent);
        return true;
    }

    /** Records a member's hash, unless it belongs to another comparison. */
    void onResponse(HashResponse response) {
        var body = response.body();
        if (comparison == null || !comparison.isAt(body.getRevision(), body.getCompactedRevision())) return;
        if (body.hasHash()) comparison.recordHash(response.from(), body.getHash());
        else comparison.recordUnavailable(response.from());
    }

    /** Handles timeouts, and repeats the requests that are due. */
    void poll(boolean urgent) {
        if (comparison == null) return;
        dropUnresponsive(comparison);
        if (clock.nanoTime() - sentNanos > RESEND_NANOS) sendRequests(comparison, urgent);
    }

    /** Removes and returns the comparison once it awaits no more hashes; null otherwise. */
    @Nullable
    HashComparison pollCompleted() {
        var completed = comparison;
        if (completed == null || !completed.awaited().isEmpty()) return null;
        comparison = null;
        return completed;
    }

    private void sendRequests(HashComparison running, boolean urgent) {
        sentNanos = clock.nanoTime();
        long self = member.memberId();
        for (long peer : running.awaited()) {
            if (peer != self)
                peers.send(new HashRequest(self, peer, running.revision, running.compactedRevision, urgent));
        }
    }

    private void dropUnresponsive(HashComparison running) {
        long elapsedNanos = clock.nanoTime() - startedNanos;
        // A peer that is not connected yet may still decide the vote.
        if (!running.hasMajority() && elapsedNanos < CONNECT_TIMEOUT_NANOS) return;
        boolean timedOut = elapsedNanos > HashResponder.TIMEOUT_NANOS;
        for (long peer : running.awaited()) {
            if (peer == member.memberId()) continue;
            if (timedOut || !member.connections().isConnected(peer)) running.recordUnavailable(peer);
        }
    }
}
