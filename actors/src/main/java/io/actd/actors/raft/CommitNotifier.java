package io.actd.actors.raft;

import io.actd.persistence.environment.Clock;
import io.actd.raft.Message;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends Raft messages to peers, briefly delaying empty appends, which usually only announce the commit index. At most
 * one per peer is delayed, for one to two times {@link #DELAY}. An append with entries that is sent meanwhile carries
 * the commit index too, which saves a message and its response. A peer that forwarded a proposal or requested a read
 * index is waiting for the commit index and gets it immediately.
 *
 * <p>Messages are only delayed, or dropped when a later message to the same peer supersedes them. The Raft core is
 * unaware of this.
 */
final class CommitNotifier {
    /**
     * Longer than a client takes from a response to its next request. Watch events on a follower may be delayed by this
     * much.
     */
    static final Duration DELAY = Duration.ofMillis(1);

    private static final class PeerState {
        /** Highest commit index in the appends sent. */
        long sentCommitIndex;

        /** Index of the last entry that the peer forwarded. */
        long awaitedIndex;

        Message.@Nullable AppendEntries delayed;

        /** Valid only while {@code delayed} is set. */
        long delayedSinceNanos;
    }

    private final Map<Long, PeerState> peers = new HashMap<>();
    private final Clock clock;
    private final Consumer<Message> network;
    private final Runnable onDue;
    private boolean timerRunning;

    /**
     * Creates a notifier that sends to {@code network}.
     *
     * @param onDue runs on a timer thread when {@link #sendDue} should be called
     */
    CommitNotifier(Clock clock, Consumer<Message> network, Runnable onDue) {
        this.clock = clock;
        this.network = network;
        this.onDue = onDue;
    }

    void send(Message message) {
        switch (message) {
            case Message.AppendEntries append -> {
                var peer = peer(append.to());
                if (append.entries().isEmpty() && peer.awaitedIndex <= peer.sentCommitIndex) delay(peer, append);
                else sendNow(peer, append);
            }
            case Message.ReadIndexResponse response -> {
                var peer = peer(response.to());
                if (peer.delayed != null) sendNow(peer, peer.delayed);
                network.accept(response);
            }
            default -> network.accept(message);
        }
    }

    /** Records that a peer forwarded proposals which, if they were accepted, end at {@code lastIndex}. */
    void onProposalForwarded(long from, long lastIndex) {
        peer(from).awaitedIndex = lastIndex;
    }

    /** Sends the appends whose delay has elapsed. */
    void sendDue() {
        timerRunning = false;
        long now = clock.nanoTime();
        boolean anyDelayed = false;
        for (var peer : peers.values()) {
            if (peer.delayed == null) continue;
            if (now - peer.delayedSinceNanos >= DELAY.toNanos()) sendNow(peer, peer.delayed);
            else anyDelayed = true;
        }
        if (anyDelayed) startTimer();
    }

    /** Sends all delayed appends immediately, so that a member about to be removed still learns of the commit. */
    void flush() {
        for (var peer : peers.values()) {
            if (peer.delayed != null) sendNow(peer, peer.delayed);
        }
    }

    private PeerState peer(long id) {
        return peers.computeIfAbsent(id, any -> new PeerState());
    }

    private void delay(PeerState peer, Message.AppendEntries append) {
        if (peer.delayed == null) peer.delayedSinceNanos = clock.nanoTime();
        peer.delayed = append;
        if (!timerRunning) startTimer();
    }

    private void startTimer() {
        timerRunning = true;
        clock.schedule(DELAY, onDue);
    }

    private void sendNow(PeerState peer, Message.AppendEntries append) {
        peer.delayed = null;
        peer.sentCommitIndex = Math.max(peer.sentCommitIndex, append.leaderCommit());
        network.accept(append);
    }
}
