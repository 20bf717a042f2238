package io.actd.actors.raft;

import io.actd.persistence.environment.Clock;
import io.actd.raft.Membership;
import io.actd.raft.Message;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the leader's Raft messages, and delays two kinds for one to two times {@link #DELAY}, because they often become
 * needless meanwhile. The Raft core is unaware of this, and tolerates the loss of both.
 *
 * <ul>
 *   <li>A notice of the commit index or the announced index is dropped when a later append carries them, or when the
 *       peer commits by itself. A peer that waits for its proposal or its read gets it immediately.
 *   <li>The heartbeats that confirm a read go immediately only to the voters that have confirmed the last one. The
 *       others are dropped if those respond in time.
 * </ul>
 *
 * <p>This is not part of the core's {@code Progress}, for two reasons. The delay is a small fraction of a tick, which
 * is the only time that the core knows. And the core records the indices that it has asked to send, so that it asks
 * only once, whereas this class records those that have left.
 */
final class MessageCoalescer {
    /**
     * Longer than a client takes from a response to its next request. Watch events on a follower may be delayed by this
     * much.
     */
    static final Duration DELAY = Duration.ofMillis(1);

    /** The delayed message of one kind to one peer. A later one replaces it, and keeps its deadline. */
    private final class Delayed<M extends Message> {
        @Nullable
        M message;

        long sinceNanos;

        void set(M next) {
            if (message == null) sinceNanos = clock.nanoTime();
            message = next;
            startTimer();
        }

        void send() {
            if (message != null) sendNow(message);
        }

        void sendIfDue() {
            if (clock.nanoTime() - sinceNanos >= DELAY.toNanos()) send();
            else if (message != null) startTimer();
        }
    }

    private final class PeerState {
        final Delayed<Message.AppendEntries> notice = new Delayed<>();
        final Delayed<Message.Heartbeat> heartbeat = new Delayed<>();
        long sentCommitIndex;
        long sentAnnouncedIndex;
        long matchIndex;

        /** The index that the last proposal or read of this peer waits for. */
        long awaitedIndex;

        long readRound;

        /** Returns the index that the peer commits without a further message. */
        long commitIndex() {
            return Math.max(sentCommitIndex, Math.min(sentAnnouncedIndex, matchIndex));
        }

        boolean needs(Message.AppendEntries append) {
            return append.leaderCommit() > commitIndex() || append.announcedIndex() > sentAnnouncedIndex;
        }
    }

    private final Map<Long, PeerState> peers = new HashMap<>();
    private final Clock clock;
    private final Supplier<Membership> membership;
    private final Consumer<Message> network;
    private final Supplier<Future<?>> newTimer;
    private @Nullable Future<?> timer;

    private long readRound;

    /** The first voters to confirm the current round and the one before; no more than a majority needs. */
    private Set<Long> confirmed = new HashSet<>();

    private Set<Long> confirmedBefore = Set.of();

    /**
     * Creates a coalescer that sends to {@code network}.
     *
     * @param newTimer starts a timer that has {@link #sendDue} called after {@link #DELAY}
     */
    MessageCoalescer(
            Clock clock, Supplier<Membership> membership, Consumer<Message> network, Supplier<Future<?>> newTimer) {
        this.clock = clock;
        this.membership = membership;
        this.network = network;
        this.newTimer = newTimer;
    }

    void send(Message message) {
        switch (message) {
            case Message.AppendEntries append when append.notice() -> sendNotice(append);
            case Message.Heartbeat heartbeat -> sendHeartbeat(heartbeat);
            case Message.ReadIndexResponse response -> {
                onAwaited(response.to(), response.readIndex());
                peer(response.to()).notice.send();
                sendNow(response);
            }
            default -> sendNow(message);
        }
    }

    private void sendNotice(Message.AppendEntries notice) {
        var peer = peer(notice.to());
        if (!peer.needs(notice)) return;
        if (peer.awaitedIndex > peer.commitIndex()) sendNow(notice);
        else peer.notice.set(notice);
    }

    private void sendHeartbeat(Message.Heartbeat heartbeat) {
        if (heartbeat.readRound() > readRound) {
            readRound = heartbeat.readRound();
            confirmedBefore = confirmed;
            confirmed = new HashSet<>();
        }
        var peer = peer(heartbeat.to());
        // A periodic heartbeat has no round, repeats one, or goes to a learner.
        boolean startsRound =
                heartbeat.readRound() > peer.readRound && membership.get().isVoter(heartbeat.to());
        peer.readRound = readRound;
        if (startsRound && isMajority(confirmedBefore) && !confirmedBefore.contains(heartbeat.to())) {
            peer.heartbeat.set(heartbeat);
        } else {
            sendNow(heartbeat);
        }
    }

    private boolean isMajority(Set<Long> followers) {
        return followers.size() + 1 >= membership.get().quorum();
    }

    /** Records a response of the current term, before the Raft core handles it. */
    void onHeartbeatResponse(long from, long round) {
        if (round != readRound || isMajority(confirmed) || !membership.get().isVoter(from)) return;
        confirmed.add(from);
        if (isMajority(confirmed)) peers.values().forEach(peer -> peer.heartbeat.message = null);
        stopIdleTimer();
    }

    /** Records that a peer has synced up to this index, before the Raft core learns of it. */
    void onAcknowledged(long from, long matchIndex) {
        var peer = peer(from);
        peer.matchIndex = matchIndex;
        if (peer.notice.message != null && !peer.needs(peer.notice.message)) peer.notice.message = null;
        stopIdleTimer();
    }

    /** Records that a client of a peer waits for this index to be committed. */
    void onAwaited(long from, long index) {
        var peer = peer(from);
        peer.awaitedIndex = Math.max(peer.awaitedIndex, index);
    }

    /** Sends the messages whose delay has elapsed. */
    void sendDue() {
        timer = null;
        for (var peer : peers.values()) {
            peer.notice.sendIfDue();
            peer.heartbeat.sendIfDue();
        }
    }

    /** Sends all delayed notices immediately, so that a member about to be removed still learns of the commit. */
    void flush() {
        peers.values().forEach(peer -> peer.notice.send());
    }

    private PeerState peer(long id) {
        return peers.computeIfAbsent(id, any -> new PeerState());
    }

    private void startTimer() {
        if (timer == null) timer = newTimer.get();
    }

    /** Stops the timer if no message waits for it, so that it does not wake Raft's thread. */
    private void stopIdleTimer() {
        if (timer == null) return;
        for (var peer : peers.values()) {
            if (peer.notice.message != null || peer.heartbeat.message != null) return;
        }
        if (timer.cancel(false)) timer = null;
    }

    private void sendNow(Message message) {
        if (message instanceof Message.Heartbeat) peer(message.to()).heartbeat.message = null;
        if (message instanceof Message.AppendEntries append) {
            var peer = peer(append.to());
            peer.notice.message = null;
            peer.sentCommitIndex = append.leaderCommit();
            peer.sentAnnouncedIndex = append.announcedIndex();
        }
        network.accept(message);
    }
}
