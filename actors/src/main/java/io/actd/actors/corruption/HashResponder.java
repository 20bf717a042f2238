package io.actd.actors.corruption;

import io.actd.actors.api.ReadApi;
import io.actd.actors.peer.PeerMessage.HashRequest;
import io.actd.actors.peer.PeerMessage.HashResponse;
import io.actd.persistence.environment.Clock;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * Serves requests for this member's store hash, from a compaction's recorded hash or with a {@link StoreHasher}.
 * Confined to the {@link CorruptionChecker}.
 */
final class HashResponder {
    /** How long a hash request may stay pending; hashing the largest store takes less. */
    static final long TIMEOUT_NANOS = Duration.ofMinutes(10).toNanos();

    private record Pending(HashRequest request, long receivedNanos) {}

    private final ReadApi member;
    private final Clock clock;
    private final Consumer<HashResponse> send;
    private final StoreHasher hasher;

    /** The latest request of each member, including this one, by member ID. */
    private final Map<Long, Pending> requests = new HashMap<>();

    /** @param send delivers a response; it may call back into this object */
    HashResponder(ReadApi member, Clock clock, Consumer<HashResponse> send) {
        this.member = member;
        this.clock = clock;
        this.send = send;
        this.hasher = new StoreHasher(member.state());
    }

    void add(HashRequest request) {
        requests.put(request.from(), new Pending(request, clock.nanoTime()));
    }

    void cancel(long requester) {
        requests.remove(requester);
    }

    boolean hasRequests() {
        return !requests.isEmpty();
    }

    /** Returns whether a requester serves no clients until it has its response. */
    boolean isUrgent() {
        return requests.values().stream().anyMatch(pending -> pending.request().urgent());
    }

    /** Returns whether {@link #step} has work to do. */
    boolean isHashing() {
        return hasher.isRunning();
    }

    /** Responds to the requests that need no hashing or have timed out, and starts hashing for one of the others. */
    void poll() {
        for (var pending : List.copyOf(requests.values())) {
            var request = pending.request();
            boolean timedOut = clock.nanoTime() - pending.receivedNanos() > TIMEOUT_NANOS;
            switch (hasher.lookUp(request)) {
                case StoreHasher.Known(int hash) -> respond(request, OptionalInt.of(hash));
                case StoreHasher.Unknown.COMPACTED -> respond(request, OptionalInt.empty());
                case StoreHasher.Unknown.PENDING -> {
                    if (timedOut || member.serviceError() != null) respond(request, OptionalInt.empty());
                    else hasher.start(request);
                }
            }
        }
    }

    /**
     * Hashes for a few milliseconds, and responds to the matching requests once the hash is complete. Blocking I/O.
     *
     * @throws UncheckedIOException if the store cannot be read
     */
    void step() {
        var result = hasher.step();
        if (result == null) return;
        for (var pending : List.copyOf(requests.values())) {
            if (result.satisfies(pending.request())) respond(pending.request(), OptionalInt.of(result.hash()));
        }
    }

    /** Responds to all requests that the hash is unavailable. */
    void failAll() {
        for (var pending : List.copyOf(requests.values())) respond(pending.request(), OptionalInt.empty());
    }

    private void respond(HashRequest request, OptionalInt hash) {
        requests.remove(request.from());
        send.accept(new HashResponse(
                member.memberId(),
                request.from(),
                request.revision(),
                request.compactedRevision(),
                hash.isPresent(),
                hash.orElse(0)));
    }
}
