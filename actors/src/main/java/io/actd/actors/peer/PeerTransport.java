package io.actd.actors.peer;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * Sends messages to peers; {@link PeerListener} receives theirs. Messages arrive at most once, and in order per peer
 * and channel while a connection stays open. Raft tolerates any loss. Thread-safe.
 */
public interface PeerTransport {
    /**
     * Sends without waiting. The message may be dropped, which is counted. See {@link PeerMessage#usesPipeline} for its
     * channel.
     */
    void send(PeerMessage message);

    /**
     * Returns false if everything that was exchanged with this peer since that time has arrived, or is still on its way
     * over a live connection. Sending it again would then only make a slow link slower.
     *
     * @param sinceNanos on the member's clock
     */
    default boolean mayHaveLost(long peer, long sinceNanos) {
        return true;
    }

    /**
     * Replaces the known members and their addresses. Messages to any other member are dropped. Called at start and
     * after each applied membership change; this member itself may be among them.
     */
    void members(Collection<PeerAddress> members);

    /**
     * Sets the addresses at which a member is dialed besides the URLs from {@link #members}.
     *
     * <p>If {@link #members} did not list that member, this call adds it until the next call of {@link #members}. It
     * has joined by a change that this member has not applied yet. It may be the leader by now, and this member must
     * respond to it to receive that change.
     */
    void introduce(PeerAddress member);

    /**
     * Runs a short task after a delay. A transport with an event loop uses its timer, which wakes no further thread.
     *
     * @param clock measures the delay otherwise
     * @return its {@code cancel} returns whether the task will not run
     */
    default Future<?> schedule(Clock clock, Duration delay, Runnable task) {
        clock.schedule(delay, task);
        return CompletableFuture.completedFuture(null);
    }

    /** Names the Raft leader, whose Pekko cluster this member joins; 0 if there is none. Called when it changes. */
    default void leader(long memberId) {}
}
