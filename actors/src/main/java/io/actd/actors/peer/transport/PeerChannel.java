package io.actd.actors.peer.transport;

import com.typesafe.config.Config;
import io.actd.actors.api.LogMemory;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.peer.PeerProto.Envelope;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.MailboxSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * The Stream or the Pipeline to one peer: an actor that writes the messages in its bounded mailbox to the connection
 * that the {@link Peer} has chosen. Without a connection they wait until the next dial attempt fails.
 *
 * <p>A full mailbox of Pekko drops a message silently. So {@link #send} admits only as many as fit, counts them until
 * they are in the socket, and reports the others as unsent. On failure: restarted, with the same connection and the
 * same waiting messages.
 */
final class PeerChannel {
    /** Messages up to this size are exempt from the byte limit, so that one large message does not displace them. */
    private static final long SMALL_BYTES = 4 << 10;

    /** Approximately what a message takes in memory besides its encoded bytes. */
    private static final int OVERHEAD_BYTES = 256;

    /** The room in the mailbox for the commands of the {@link Peer}, which runs on the same thread. */
    private static final int RESERVED_COMMANDS = 1024;

    private static final long LOST_REPORT_INTERVAL_NANOS =
            Duration.ofMillis(200).toNanos();

    sealed interface Command extends DeadLetterSuppression {}

    private record Send(PeerMessage message, Envelope envelope) implements Command {}

    /** Writes to this connection from now on; null if there is none. */
    record Use(@Nullable PeerConnection connection) implements Command {}

    /** Reports the waiting messages as unsent. */
    record DialFailed(String error) implements Command {}

    /** Stops the actor. Earlier messages are written first. */
    record Stop(ActorRef<Done> replyTo) implements Command {}

    final ActorRef<Command> actor;
    private final long peer;
    private final PeerContext context;
    private final int maxSmallMessages;
    private final int maxMessages;
    private final MemoryBudgets.Share memory;

    // The messages in the mailbox, in the queue and in Netty.
    private final AtomicInteger heldMessages = new AtomicInteger();
    private final AtomicLong heldBytes = new AtomicLong();

    private volatile long lostNanos;
    private volatile long lostReportedNanos;

    // Confined to the actor.
    private final Queue<Send> waiting = new ArrayDeque<>();
    private @Nullable PeerConnection connection;

    PeerChannel(long peer, String name, Config config, PeerContext context, TcpTransport transport) {
        this.peer = peer;
        this.context = context;
        this.maxSmallMessages = config.getInt("actd.peer.stream-queue-size");
        this.maxMessages = config.getInt("actd.peer." + name + "-queue-size");
        this.memory = context.environment().memory().of(LogMemory.UNSENT);
        this.lostNanos = context.nanoTime();
        this.lostReportedNanos = lostNanos - LOST_REPORT_INTERVAL_NANOS;
        this.actor = transport.spawn(
                Behaviors.receiveMessage(this::onMessage),
                name,
                MailboxSelector.bounded(maxMessages + RESERVED_COMMANDS));
    }

    /**
     * Queues the message, or reports it as unsent. A peer that does not read may fill half of the memory budget for all
     * peers. A message of any size is accepted if the channel is almost empty. Thread-safe.
     */
    void send(PeerMessage message) {
        var send = new Send(message, MessageCodec.encode(message));
        int bytes = send.envelope().getSerializedSize();
        if (bytes > FrameDecoder.MAX_MESSAGE_BYTES) {
            reportDropped("it is longer than " + FrameDecoder.MAX_MESSAGE_BYTES + " bytes");
            return;
        }
        int count = heldMessages.getAndIncrement();
        long held = heldBytes.getAndAdd(bytes + OVERHEAD_BYTES);
        memory.acquire(bytes);
        boolean fits = (bytes <= SMALL_BYTES && count < maxSmallMessages)
                || held <= SMALL_BYTES
                || held + bytes <= memory.limitBytes() / 2;
        if (fits && count < maxMessages) actor.tell(send);
        else reportUnsent(send, "the sending buffer is full");
    }

    /** Records that messages may have been lost, in either direction. Thread-safe. */
    void recordLoss() {
        lostNanos = context.nanoTime();
    }

    /** See {@link PeerTransport#mayHaveLost}. */
    boolean mayHaveLost(long sinceNanos) {
        return lostNanos - sinceNanos >= 0;
    }

    private Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Send send -> waiting.add(send);
            case Use use -> connection = use.connection();
            case DialFailed(var error) -> drain(error);
            case Stop(var replyTo) -> {
                drain("the channel is closed");
                replyTo.tell(Done.getInstance());
                return Behaviors.stopped();
            }
        }
        while (connection != null && connection.isOpen() && !waiting.isEmpty()) {
            write(connection, waiting.remove().envelope());
        }
        return Behaviors.same();
    }

    private void write(PeerConnection to, Envelope envelope) {
        int bytes = envelope.getSerializedSize();
        to.write(envelope).addListener(written -> {
            release(bytes);
            if (written.isSuccess()) context.metrics().sent(peer, bytes);
            else countLoss();
        });
    }

    private void drain(String reason) {
        while (!waiting.isEmpty()) reportUnsent(waiting.remove(), reason);
    }

    private void reportUnsent(Send send, String reason) {
        release(send.envelope().getSerializedSize());
        reportDropped(reason);
        context.listener().onUnsent(send.message());
        long now = context.nanoTime();
        if (now - lostReportedNanos < LOST_REPORT_INTERVAL_NANOS) return;
        lostReportedNanos = now;
        context.listener().onUnreachable(peer);
    }

    private void reportDropped(String reason) {
        countLoss();
        var member = Long.toHexString(peer);
        context.log().warn("to " + member, "dropped a message to member " + member + ": " + reason);
    }

    private void countLoss() {
        recordLoss();
        context.metrics().sendFailed(peer);
    }

    private void release(int bytes) {
        heldMessages.decrementAndGet();
        heldBytes.addAndGet(-bytes - OVERHEAD_BYTES);
        memory.release(bytes);
    }
}
