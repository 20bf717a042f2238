package io.actd.actors.role;

import io.actd.persistence.environment.Clock;
import io.actd.raft.Message;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a leader's messages to its peers, some of them a little later. An append without entries mostly tells no more
 * than the commit index. It is kept back for one to two times {@link #DELAY}, at most one per peer. If entries leave
 * meanwhile, they carry the commit index too, and a message and its answer are saved. A peer that passed on a proposal
 * or asked for a read waits for the commit index, so it gets it at once.
 *
 * <p>Messages are only delayed, or dropped if a later message to the same peer makes them useless. The rules know
 * nothing of this.
 */
final class CommitNotifier {
    /**
     * Longer than a client needs from an answer to its next request. Watchers on a follower may get their events that
     * much later.
     */
    static final Duration DELAY = Duration.ofMillis(1);

    private static final class PeerState {
        /** Highest commit index in the appends sent. */
        long sentCommitIndex;

        /** Index of the last entry that it passed on. */
        long awaitedIndex;

        Message.@Nullable AppendEntries delayed;

        /** Valid only while {@code kept} is set. */
        long delayedSinceNanos;
    }

    private final Map<Long, PeerState> peers = new HashMap<>();
    private final Clock clock;
    private final Consumer<Message> network;
    private final Runnable onDue;
    private boolean timerRunning;

    /** @param onDue run on another thread when {@link #sendDue} is to be called */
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

    /** The peer passed on proposals. If the leader took them, they end at this index. */
    void onProposalForwarded(long from, long lastIndex) {
        peer(from).awaitedIndex = lastIndex;
    }

    /** Sends the appends that were kept back long enough. */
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

    /** Sends all appends that were kept back. A member that is about to be removed must hear of it now. */
    void flush() {
        for (var peer : peers.values()) {
            if (peer.delayed != null) sendNow(peer, peer.delayed);
        }
    }

    /** This member leads no longer: drops the appends that were kept back. */
    void stop() {
        peers.clear();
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
