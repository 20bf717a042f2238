package io.actd.actors.corruption;

import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.api.Member;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.HashRequest;
import io.actd.protocol.peer.PeerProto.HashResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link HashComparison} at a time. It asks the peers for their hashes, and gives up on those that are not
 * connected. Confined to the {@link CorruptionChecker}.
 */
final class HashCollector {
    private static final Duration RESEND_INTERVAL = Duration.ofSeconds(1);

    /** How long to wait for disconnected peers while no hash has a majority. */
    private static final long CONNECT_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

    private final MemberApi member;
    private final Clock clock;
    private final Map<Long, CompletableFuture<Optional<Envelope>>> queries = new TreeMap<>();
    private @Nullable HashComparison comparison;
    private long startedNanos;

    HashCollector(MemberApi member, Clock clock) {
        this.member = member;
        this.clock = clock;
    }

    boolean isRunning() {
        return comparison != null;
    }

    /**
     * Starts a comparison and requests the peers' hashes; the caller supplies this member's. Returns false if a
     * comparison is running, the store is marked corrupt, or there is no peer.
     *
     * @param onResponse runs on any thread when {@link #poll} has a result to record
     */
    boolean start(HashRequest request, Runnable onResponse) {
        var state = member.state();
        long self = member.memberId();
        // Replicas cannot decide the result, so a starting member does not wait for them.
        var all = state.members().all().stream()
                .map(Member::getID)
                .filter(id ->
                        !request.getUrgent() || id == self || !state.members().isReplica(id))
                .toList();
        if (all.size() <= 1 || comparison != null || state.isCorrupt()) return false;
        var voters = state.membership().voters();
        comparison = new HashComparison(self, request.getRevision(), request.getCompactedRevision(), voters, all);
        startedNanos = clock.nanoTime();
        var envelope = Envelope.newBuilder().setHashRequest(request).build();
        for (long peer : all) {
            if (peer != self) {
                queries.put(
                        peer, member.queries().askRepeatedly(peer, envelope, HashResponder.TIMEOUT, RESEND_INTERVAL));
            }
        }
        queries.values().forEach(query -> query.thenRun(onResponse));
        return true;
    }

    /** Records a member's hash, or that it has none. */
    void record(long from, HashResponse response) {
        if (comparison == null) return;
        if (response.hasHash()) comparison.recordHash(from, response.getHash());
        else comparison.recordUnavailable(from);
    }

    /** Records the peers' responses. Removes and returns the comparison once it is complete; null otherwise. */
    @Nullable
    HashComparison poll() {
        var running = comparison;
        if (running == null) return null;
        // A peer that is not connected yet may still decide the vote.
        boolean awaitsAll = !running.hasMajority() && clock.nanoTime() - startedNanos < CONNECT_TIMEOUT_NANOS;
        queries.forEach((peer, query) -> {
            if (!awaitsAll && !member.connections().isConnected(peer)) query.complete(Optional.empty());
            if (query.isDone()) {
                record(peer, query.join().orElse(Envelope.getDefaultInstance()).getHashResponse());
            }
        });
        if (!running.awaited().isEmpty()) return null;
        stop();
        return running;
    }

    /** Ends the comparison and its queries. */
    void stop() {
        queries.values().forEach(query -> query.cancel(false));
        queries.clear();
        comparison = null;
    }
}
