package io.actd.actors.corruption;

import io.actd.actors.api.ReadApi;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.compaction.IncrementalHash;
import io.actd.protocol.peer.PeerProto.HashRequest;
import io.actd.protocol.peer.PeerProto.HashResponse;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves requests for this member's store hash, from a compaction's recorded hash or by hashing the store in small
 * steps. Confined to the {@link CorruptionChecker}.
 */
final class HashResponder {
    /** How long a hash request may stay pending; hashing the largest store takes less. */
    static final Duration TIMEOUT = Duration.ofMinutes(10);

    private record Run(HashRequest request, IncrementalHash hash) {}

    private record Pending(long requester, HashRequest request, long receivedNanos) {}

    private final ReadApi member;
    private final Clock clock;
    private final BiConsumer<Long, HashResponse> send;

    /** The latest request of each member, including this one, by member ID. */
    private final Map<Long, Pending> requests = new HashMap<>();

    /** One hash is computed at a time. */
    private @Nullable Run run;

    /** @param send delivers a response to the member with that ID */
    HashResponder(ReadApi member, Clock clock, BiConsumer<Long, HashResponse> send) {
        this.member = member;
        this.clock = clock;
        this.send = send;
    }

    void add(long requester, HashRequest request) {
        requests.put(requester, new Pending(requester, request, clock.nanoTime()));
    }

    void cancel(long requester) {
        requests.remove(requester);
    }

    boolean hasRequests() {
        return !requests.isEmpty();
    }

    /** Returns whether a requester serves no clients until it has its response. */
    boolean isUrgent() {
        return requests.values().stream().anyMatch(pending -> pending.request().getUrgent());
    }

    /** Returns whether {@link #step} has work to do. */
    boolean isHashing() {
        return run != null;
    }

    /** Responds to the requests that need no hashing or have timed out, and starts hashing for one of the others. */
    void poll() {
        for (var pending : List.copyOf(requests.values())) {
            var request = pending.request();
            boolean timedOut = clock.nanoTime() - pending.receivedNanos() > TIMEOUT.toNanos();
            var store = member.state().store();
            var recorded = store.compactor()
                    .hashAt(request.getRevision())
                    .filter(hash -> hash.compactRevision() == request.getCompactedRevision());
            // A compaction to exactly the requested revision records the hash when it finishes.
            long compacted = store.compactedRevision();
            boolean lost = compacted > request.getCompactedRevision() && compacted != request.getRevision();
            if (recorded.isPresent()) {
                respond(pending, OptionalInt.of(recorded.get().hash()));
            } else if (lost || timedOut || member.serviceStatus().storeFault() != null) {
                respond(pending, OptionalInt.empty());
            } else if (run == null
                    && compacted == request.getCompactedRevision()
                    && store.revision() >= request.getRevision()) {
                run = new Run(request, store.compactor().incrementalHash(request.getRevision(), compacted));
            }
        }
    }

    /**
     * Hashes for up to about 50 ms, and responds to the matching requests once the hash is complete. Blocking I/O.
     *
     * @throws UncheckedIOException if the store cannot be read
     */
    void step() {
        var current = run;
        if (current == null) return;
        run = null; // unless there is more to read
        try {
            if (current.hash().step()) run = current;
        } catch (BackendClosedException e) {
            return; // the store was replaced
        }
        var hash = current.hash().value();
        if (hash.isEmpty()) return;
        for (var pending : List.copyOf(requests.values())) {
            var request = pending.request();
            if (request.getRevision() == current.request().getRevision()
                    && request.getCompactedRevision() == current.request().getCompactedRevision()) {
                respond(pending, hash);
            }
        }
    }

    /** Responds to all requests that the hash is unavailable. */
    void failAll() {
        for (var pending : List.copyOf(requests.values())) respond(pending, OptionalInt.empty());
    }

    private void respond(Pending pending, OptionalInt hash) {
        requests.remove(pending.requester());
        var response = HashResponse.newBuilder()
                .setRevision(pending.request().getRevision())
                .setCompactedRevision(pending.request().getCompactedRevision());
        hash.ifPresent(response::setHash);
        send.accept(pending.requester(), response.build());
    }
}
