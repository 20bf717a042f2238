package io.actd.actors.raft;

import io.actd.raft.Message.ForwardedProposal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * The proposals that a leader does not append yet, because the follower that forwarded them may need a snapshot. A
 * follower responds to its client when it applies the entry, and it never applies an entry that a snapshot contains.
 *
 * <p>The proposals of each follower keep their order. Those that exceed the limit in bytes are released at once.
 */
final class HeldProposals {
    /** The approximate heap of the objects around a payload. */
    private static final int OVERHEAD_BYTES = 128;

    private record Held(ForwardedProposal proposal, long bytes, long receivedNanos) {}

    private final long maxBytes;
    private final LongPredicate mustWait;
    private final Consumer<ForwardedProposal> append;
    private final Map<Long, Deque<Held>> byFollower = new TreeMap<>();
    private long heldBytes;

    /**
     * Creates an empty queue that passes proposals on to {@code append}.
     *
     * @param mustWait whether the follower with this ID may need a snapshot
     */
    HeldProposals(long maxBytes, LongPredicate mustWait, Consumer<ForwardedProposal> append) {
        this.maxBytes = maxBytes;
        this.mustWait = mustWait;
        this.append = append;
    }

    /** Appends a proposal, or holds it. */
    void submit(ForwardedProposal proposal, long nowNanos) {
        release();
        if (!mustWait.test(proposal.from())) {
            append.accept(proposal);
            return;
        }
        long bytes = proposal.payloads().stream()
                .mapToLong(payload -> payload.bytes().length + OVERHEAD_BYTES)
                .sum();
        var queue = byFollower.computeIfAbsent(proposal.from(), follower -> new ArrayDeque<>());
        queue.add(new Held(proposal, bytes, nowNanos));
        heldBytes += bytes;
        while (heldBytes > maxBytes) append.accept(take(queue));
    }

    /** Appends the proposals of the followers that need no snapshot any more. */
    void release() {
        if (byFollower.isEmpty()) return;
        byFollower.forEach((follower, queue) -> {
            while (!queue.isEmpty() && !mustWait.test(follower)) append.accept(take(queue));
        });
        byFollower.values().removeIf(Deque::isEmpty);
    }

    /** Drops the proposals received before {@code cutoffNanos}, whose requests have timed out. */
    void expire(long cutoffNanos) {
        for (var queue : byFollower.values()) {
            while (!queue.isEmpty() && queue.getFirst().receivedNanos() - cutoffNanos < 0) take(queue);
        }
    }

    private ForwardedProposal take(Deque<Held> queue) {
        var held = queue.remove();
        heldBytes -= held.bytes();
        return held.proposal();
    }
}
