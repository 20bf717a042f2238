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
 * than the commit index. It is kept back for one to two times {@link #PATIENCE}, at most one per peer. If entries leave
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
    static final Duration PATIENCE = Duration.ofMillis(1);

    private static final class Peer {
        /** Highest commit index in the appends sent. */
        long told;

        /** Index of the last entry that it passed on. */
        long awaited;

        Message.@Nullable AppendEntries kept;

        /** Valid only while {@code kept} is set. */
        long keptSinceNanos;
    }

    private final Map<Long, Peer> peers = new HashMap<>();
    private final Clock clock;
    private final Consumer<Message> network;
    private final Runnable due;
    private boolean timerRuns;

    /** @param due run on another thread when {@link #sendDue} is to be called */
    CommitNotifier(Clock clock, Consumer<Message> network, Runnable due) {
        this.clock = clock;
        this.network = network;
        this.due = due;
    }

    void send(Message message) {
        switch (message) {
            case Message.AppendEntries append -> {
                var peer = peer(append.to());
                if (append.entries().isEmpty() && peer.awaited <= peer.told) keep(peer, append);
                else sendNow(peer, append);
            }
            case Message.ReadIndexReply reply -> {
                var peer = peer(reply.to());
                if (peer.kept != null) sendNow(peer, peer.kept);
                network.accept(reply);
            }
            default -> network.accept(message);
        }
    }

    /** The peer passed on proposals. If the leader took them, they end at this index. */
    void passedOn(long from, long lastIndex) {
        peer(from).awaited = lastIndex;
    }

    /** Sends the appends that were kept back long enough. */
    void sendDue() {
        timerRuns = false;
        long now = clock.nanoTime();
        boolean someKept = false;
        for (var peer : peers.values()) {
            if (peer.kept == null) continue;
            if (now - peer.keptSinceNanos >= PATIENCE.toNanos()) sendNow(peer, peer.kept);
            else someKept = true;
        }
        if (someKept) startTimer();
    }

    /** Sends all appends that were kept back. A member that is about to be removed must hear of it now. */
    void sendKept() {
        for (var peer : peers.values()) {
            if (peer.kept != null) sendNow(peer, peer.kept);
        }
    }

    /** This member leads no longer: drops the appends that were kept back. */
    void stop() {
        peers.clear();
    }

    private Peer peer(long id) {
        return peers.computeIfAbsent(id, any -> new Peer());
    }

    private void keep(Peer peer, Message.AppendEntries append) {
        if (peer.kept == null) peer.keptSinceNanos = clock.nanoTime();
        peer.kept = append;
        if (!timerRuns) startTimer();
    }

    private void startTimer() {
        timerRuns = true;
        clock.after(PATIENCE, due);
    }

    private void sendNow(Peer peer, Message.AppendEntries append) {
        peer.kept = null;
        peer.told = Math.max(peer.told, append.leaderCommit());
        network.accept(append);
    }
}
