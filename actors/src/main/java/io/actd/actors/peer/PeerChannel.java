package io.actd.actors.peer;

import io.actd.actors.api.LogMemory;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.peer.PeerProto.Envelope;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue of messages to one peer, with the connections that can carry them: the one that this member dialed
 * and the one that it accepted. Messages use the older connection, so they stay in order while it is open. Confined to
 * its {@link Peer}.
 */
final class PeerChannel {
    /** Messages up to this size are exempt from the byte limit, so that heartbeats get through. */
    private static final long SMALL_BYTES = 4 << 10;

    private record Queued(PeerMessage message, Envelope envelope) {}

    private final int maxMessages;
    private final PeerMetrics metrics;
    private final MemoryBudgets.Share memory;
    private final List<PeerConnection> connections = new ArrayList<>();
    private final Queue<Queued> waiting = new ArrayDeque<>();

    // Messages that wait here or in Netty. The event loop decrements these.
    private final AtomicInteger heldMessages = new AtomicInteger();
    private final AtomicLong heldBytes = new AtomicLong();

    /** The channel whose connection is used while this one has none. */
    private @Nullable PeerChannel fallback;

    PeerChannel(int maxMessages, PeerContext context) {

        this.maxMessages = maxMessages;
        this.metrics = context.metrics();
        this.memory = context.environment().memory().of(LogMemory.UNSENT);
    }

    /** Oldest first; may contain closed ones. */
    List<PeerConnection> connections() {
        return List.copyOf(connections);
    }

    void add(PeerConnection connection) {
        connections.add(connection);
    }

    /** Returns whether it was the oldest, so that messages may have been lost with it. */
    boolean remove(PeerConnection connection) {
        boolean oldest = connections.indexOf(connection) == 0;
        connections.remove(connection);
        return oldest;
    }

    void fallBackTo(PeerChannel other) {
        fallback = other;
    }

    /** The connection for the next message; null if it has to wait. */
    @Nullable
    PeerConnection route() {
        for (var connection : connections) if (connection.isOpen()) return connection;
        return fallback == null ? null : fallback.route();
    }

    /**
     * Sends the message, or queues it until there is a connection. Returns false if the channel is full. A peer that
     * does not read may fill half of the memory budget for all peers; a message of any size is accepted if the queue is
     * almost empty.
     */
    boolean offer(PeerMessage message, Envelope envelope) {
        int bytes = envelope.getSerializedSize();
        long held = heldBytes.get();
        boolean fits = bytes <= SMALL_BYTES || held <= SMALL_BYTES || held + bytes <= memory.limitBytes() / 2;
        if (!fits || heldMessages.get() >= maxMessages) return false;
        heldMessages.incrementAndGet();
        heldBytes.addAndGet(bytes);
        memory.acquire(bytes);
        waiting.add(new Queued(message, envelope));
        flush();
        return true;
    }

    /** Writes the waiting messages if there is a connection. */
    void flush() {
        var connection = route();
        while (connection != null && !waiting.isEmpty()) {
            var next = waiting.remove();
            long to = next.message().to();
            int bytes = next.envelope().getSerializedSize();
            connection.write(next.envelope()).addListener(written -> {
                release(bytes);
                if (written.isSuccess()) metrics.sent(to, bytes);
                else metrics.sendFailed(to);
            });
        }
    }

    /** Removes the waiting messages, which never left this process. */
    void drain(Consumer<PeerMessage> unsent) {
        for (var next = waiting.poll(); next != null; next = waiting.poll()) {
            release(next.envelope().getSerializedSize());
            unsent.accept(next.message());
        }
    }

    private void release(int bytes) {
        heldMessages.decrementAndGet();
        heldBytes.addAndGet(-bytes);
        memory.release(bytes);
    }
}
