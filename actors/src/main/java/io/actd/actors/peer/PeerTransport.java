package io.actd.actors.peer;

import java.util.Collection;

/**
 * Sends messages to peers; {@link PeerListener} receives theirs. Messages arrive at most once, and in order per peer
 * and channel while a connection stays open. Raft tolerates any loss. Thread-safe.
 */
public interface PeerTransport {
    /**
     * Sends without waiting. The message may be dropped, which is counted. Chunks of a snapshot use the Pipeline
     * channel and all other messages the Stream channel, so that a snapshot does not delay a heartbeat.
     */
    void send(PeerMessage message);

    /**
     * Replaces the known members and their addresses. Messages to any other member are dropped. Called at start and
     * after each applied membership change; this member itself may be among them.
     */
    void members(Collection<PeerAddress> members);

    /**
     * Sets the addresses at which a member is dialed besides the URLs from {@link #members}.
     *
     * <p>If {@link #members} did not list that member, this call adds it until the next call of {@link #members}. It has joined by a
     * change that this member has not applied yet. It may be the leader by now, and this member must respond to it to receive that change.
     */
    void introduce(PeerAddress member);

    /** Names the Raft leader, whose Pekko cluster this member joins; 0 if there is none. Called when it changes. */
    default void leader(long memberId) {}
}
