package io.actd.actors.snapshot;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.peer.PeerMessage.SnapshotAck;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.persistence.snapshot.SnapshotEncoder;
import io.actd.raft.SnapshotMetadata;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Sends one copy of the store to one peer, chunk by chunk.
 *
 * <p>Senders: its owner {@link SnapshotSenders} passes on the receiver's acknowledgements. Bounds: a window of chunks is under
 * way and kept to be sent again, and the store is read at a limited speed. Failures: if the transfer fails, or the
 * receiver is silent for too long, it ends undelivered, and the rules try again when the peer answers a heartbeat. Runs
 * on the blocking dispatcher.
 */
public final class SnapshotSender extends AbstractMatchingBehavior<SnapshotSender.Command> {
    public sealed interface Command {}

    /** The receiver answered. */
    public record Acknowledged(SnapshotAck ack) implements Command {}

    private enum Tick implements Command {
        INSTANCE
    }

    private enum ResumeReading implements Command {
        INSTANCE
    }

    /** A failed transfer is reported a little later, so that the next one does not begin at once. */
    private enum BackoffElapsed implements Command {
        INSTANCE
    }

    /**
     * The transfer is over. The last message of this actor, sent once.
     *
     * @param delivered the peer has the store up to the mark, durably
     */
    public record Finished(long peer, long transferId, SnapshotMetadata metadata, boolean delivered) {}

    /** Timers fire late. The sender may make up for that much of the delay: two steps of the timer. */
    private static final long CREDIT_NANOS = Duration.ofMillis(20).toNanos();

    private final TimerScheduler<Command> timers;
    private final SnapshotSource source;
    private final SnapshotSettings settings;
    private final long peer;
    private final long transferId;
    private final ActorRef<Finished> owner;
    private final SnapshotEncoder encoder;
    private final Deque<SnapshotChunk> unacknowledged = new ArrayDeque<>();
    private final boolean throttled;
    private final long storeBytes;
    private final long startNanos;
    private long nextSeq;
    private boolean allRead;
    private long lastAckNanos;
    private long lastSendNanos;
    private long nextReadNanos;
    private boolean failed;
    private boolean delivered;

    private SnapshotSender(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            SnapshotSource source,
            long peer,
            long transferId,
            boolean throttled,
            ActorRef<Finished> owner) {
        super(context);
        context.setLoggerName(SnapshotSender.class); // with timers the logger would get another name
        this.timers = timers;
        this.source = source;
        this.settings = source.settings();
        this.peer = peer;
        this.transferId = transferId;
        this.owner = owner;
        this.encoder = source.openEncoder();
        this.throttled = throttled;
        this.storeBytes = source.state().dbSizeBytes();
        this.startNanos = now();
        this.lastAckNanos = startNanos;
        this.lastSendNanos = startNanos;
        this.nextReadNanos = startNanos;
        timers.startTimerWithFixedDelay(Tick.INSTANCE, settings.resendAfter().dividedBy(2));
        source.metrics().onSendStarted(peer);
        log("sending database snapshot", "");
    }

    /**
     * @param transferId higher than those of all earlier transfers of this member, in earlier processes too
     * @param throttled send no faster than the settings say, so that clients notice little
     */
    static Behavior<Command> create(
            SnapshotSource source, long peer, long transferId, boolean throttled, ActorRef<Finished> owner) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            var sender = new SnapshotSender(context, timers, source, peer, transferId, throttled, owner);
            sender.fillWindow();
            return sender;
        }));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        return switch (command) {
            case BackoffElapsed elapsed -> reportAndStop(false);
            case Acknowledged(SnapshotAck ack) -> failed ? this : onAcknowledged(ack);
            case Tick tick -> failed ? this : onTick();
            case ResumeReading resume -> failed ? this : fillWindow();
        };
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PostStop) {
            encoder.close();
            if (delivered) source.metrics().onSendSucceeded(peer, now() - startNanos);
            else source.metrics().onSendFailed(peer);
        }
        return this;
    }

    private Behavior<Command> fillWindow() {
        long now = now();
        while (unacknowledged.size() < settings.windowChunks() && !allRead) {
            if (nextReadNanos - now > 0) {
                timers.startSingleTimer(ResumeReading.INSTANCE, Duration.ofNanos(nextReadNanos - now));
                return this;
            }
            long pause = throttled ? settings.nanosPerChunk(storeBytes, now - startNanos) : 0;
            nextReadNanos = Math.max(nextReadNanos, now - CREDIT_NANOS) + pause;
            try {
                send(encoder.next(), now);
            } catch (UncheckedIOException e) {
                getContext().getLog().error("the store can not be read", e);
                return fail("the store can not be read");
            }
        }
        return this;
    }

    private void send(SnapshotEncoder.Chunk encoded, long now) {
        allRead = encoded.last();
        var bytes = UnsafeByteOperations.unsafeWrap(encoded.bytes());
        var chunk = new SnapshotChunk(
                source.self().memberId(), peer, transferId, encoder.metadata(), nextSeq++, encoded.last(), bytes);
        unacknowledged.add(chunk);
        lastSendNanos = now;
        source.peers().send(chunk);
    }

    private Behavior<Command> onAcknowledged(SnapshotAck ack) {
        if (ack.transferId() != transferId) return this;
        if (!ack.failure().isEmpty()) return fail(ack.failure());
        if (ack.complete()) {
            log("sent database snapshot", ""); // spec OP-89
            return reportAndStop(true);
        }
        lastAckNanos = now();
        // The receiver asks for chunks that were acknowledged and dropped: it has restarted.
        boolean receiverRestarted = ack.nextSeq() == 0
                && !unacknowledged.isEmpty()
                && unacknowledged.getFirst().seq() > 0;
        if (receiverRestarted) return fail("the receiver was started anew");
        while (!unacknowledged.isEmpty() && unacknowledged.getFirst().seq() < ack.nextSeq()) {
            unacknowledged.removeFirst();
        }
        return fillWindow();
    }

    private Behavior<Command> onTick() {
        long now = now();
        if (now - lastAckNanos > settings.idleTimeout().toNanos()) return fail("nothing was heard for too long");
        if (now - Math.max(lastSendNanos, lastAckNanos) > settings.resendAfter().toNanos()) {
            lastSendNanos = now;
            unacknowledged.forEach(source.peers()::send);
        }
        return this;
    }

    private Behavior<Command> fail(String reason) {
        log("failed to send database snapshot", reason);
        failed = true;
        unacknowledged.clear();
        encoder.close();
        timers.startSingleTimer(BackoffElapsed.INSTANCE, settings.resendAfter());
        return this;
    }

    private Behavior<Command> reportAndStop(boolean success) {
        delivered = success;
        owner.tell(new Finished(peer, transferId, encoder.metadata(), delivered));
        return Behaviors.stopped();
    }

    private void log(String message, String error) {
        var line = getContext()
                .getLog()
                .atInfo()
                .addKeyValue("remote-peer-id", Long.toHexString(peer))
                .addKeyValue("snapshot-index", encoder.metadata().index())
                .addKeyValue("chunks", nextSeq)
                .addKeyValue("took", Duration.ofNanos(now() - startNanos));
        (error.isEmpty() ? line : line.addKeyValue("error", error)).log(message);
    }

    private long now() {
        return source.clock().nanoTime();
    }
}
