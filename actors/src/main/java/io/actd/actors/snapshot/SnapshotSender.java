package io.actd.actors.snapshot;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.api.LogMemory;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.protocol.peer.PeerProto.SnapshotAck;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.snapshot.SnapshotEncoder;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one snapshot to one peer, chunk by chunk.
 *
 * <p>Senders: {@link SnapshotSenders} forwards the receiver's acknowledgements. Bounds: one window of chunks is in
 * flight and buffered for resending, and the {@link SnapshotPacer} limits the rate. As in TCP's slow start, the window
 * begins with one chunk, grows with each acknowledged one, and begins again after a loss. It shrinks while chunks take
 * long, because entries wait behind them. Failures: if the transfer fails or the receiver times out, it is reported as
 * undelivered, and the Raft core retries after the peer's next heartbeat response. Runs on the blocking dispatcher.
 */
public final class SnapshotSender extends AbstractTimerBehavior<SnapshotSender.Command> {
    private static final Logger log = LoggerFactory.getLogger(SnapshotSender.class);

    /** The messages of a sender. */
    public sealed interface Command {}

    /** An acknowledgement or a failure report from the receiver. */
    public record Acknowledged(SnapshotAck ack) implements Command {}

    private record Tick() implements Command {}

    private record ResumeReading() implements Command {}

    /** A failed transfer is reported after a delay, so that it is not retried immediately. */
    private record BackoffElapsed() implements Command {}

    /**
     * The result of the transfer. Sent once, as this actor's last message.
     *
     * @param delivered whether the peer has durably stored the snapshot
     */
    public record Finished(long peer, long transferId, SnapshotMetadata metadata, boolean delivered) {}

    /**
     * What to send, to whom, and who receives the result.
     *
     * @param id higher than the ids of all earlier transfers from this member, including those of earlier processes
     */
    record Transfer(SnapshotDependencies source, long peer, long id, SnapshotPacer pacer, ActorRef<Finished> owner) {}

    /** Timers fire late. The sender may catch up on this much delay: two scheduler ticks. */
    private static final long CREDIT_NANOS = Duration.ofMillis(20).toNanos();

    /** The memory for unsent messages must have room for the windows of several transfers. */
    private static final int WINDOWS_IN_BUDGET = 4;

    private final Transfer transfer;
    private final SnapshotDependencies source;
    private final SnapshotSettings settings;
    private final long peer;
    private final SnapshotEncoder encoder;
    private final ProgressReporter progress;
    private final Deque<SnapshotChunk> inFlight = new ArrayDeque<>();

    /** When each chunk in flight was sent. */
    private final Deque<Long> sentNanos = new ArrayDeque<>();

    /** The chunks that have timed out and wait to be sent again. They follow those in flight. */
    private final Deque<SnapshotChunk> lost = new ArrayDeque<>();

    private final long maxWindowChunks;
    private final long storeBytes;
    private final long startNanos;
    private long windowChunks = 1;
    private long nextSeq;
    private boolean allRead;
    private long lastAckNanos;
    private long lastSendNanos;
    private long nextReadNanos;
    private boolean failed;
    private boolean delivered;

    private SnapshotSender(ActorContext<Command> context, TimerScheduler<Command> timers, Transfer transfer) {
        super(context, timers);
        this.transfer = transfer;
        this.source = transfer.source();
        this.settings = source.settings();
        this.peer = transfer.peer();
        this.encoder =
                SnapshotEncoder.of(source.machine().view(), source.self().incarnationId(), settings.chunkBytes());
        long windowBytes = source.environment().memory().of(LogMemory.UNSENT).limitBytes() / WINDOWS_IN_BUDGET;
        this.maxWindowChunks = Math.clamp(windowBytes / settings.chunkBytes(), 1, settings.windowChunks());
        this.storeBytes = source.machine().view().maintenance().dbSizeInUseBytes();
        this.progress = new ProgressReporter(
                source.environment().clock(),
                "sending database snapshot",
                ProgressReporter.Unit.BYTES,
                storeBytes,
                line -> log(line, ""));
        this.startNanos = now();
        this.lastAckNanos = startNanos;
        this.lastSendNanos = startNanos;
        this.nextReadNanos = startNanos;
        timers.startTimerWithFixedDelay(new Tick(), settings.resendAfter().dividedBy(2));
        source.metrics().onSendStarted(peer);
        log("sending database snapshot", "");
    }

    /** Creates a sender that starts the transfer immediately. */
    static Behavior<Command> create(Transfer transfer) {
        return setup((context, timers) -> {
            var sender = new SnapshotSender(context, timers, transfer);
            sender.fillWindow();
            return sender;
        });
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        return switch (command) {
            case BackoffElapsed elapsed -> reportAndStop(false);
            case Acknowledged(SnapshotAck ack) -> onAcknowledged(ack);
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
        while (inFlight.size() < windowChunks && !lost.isEmpty()) send(lost.removeFirst());
        while (inFlight.size() < windowChunks && !allRead) {
            if (nextReadNanos - now > 0) {
                timers.startSingleTimer(new ResumeReading(), Duration.ofNanos(nextReadNanos - now));
                return this;
            }
            nextReadNanos = Math.max(nextReadNanos, now - CREDIT_NANOS) + transfer.pacer.intervalNanos(now);
            try {
                send(readChunk());
            } catch (UncheckedIOException e) {
                log.error("failed to read snapshot from store: {}", e.getMessage());

                return fail("store is unreadable");
            }
        }
        return this;
    }

    private SnapshotChunk readChunk() {
        long before = encoder.recordBytes();
        var encoded = encoder.next();
        progress.add(encoder.recordBytes() - before);
        allRead = encoded.last();
        var bytes = UnsafeByteOperations.unsafeWrap(encoded.bytes());
        return new SnapshotChunk(
                source.self().memberId(), peer, transfer.id, encoder.metadata(), nextSeq++, allRead, bytes, storeBytes);
    }

    private void send(SnapshotChunk chunk) {
        inFlight.add(chunk);
        lastSendNanos = now();
        sentNanos.add(lastSendNanos);
        source.peers().send(chunk);
    }

    private Behavior<Command> onAcknowledged(SnapshotAck ack) {
        if (ack.getTransferId() != transfer.id) return this;
        if (failed) return ack.getError().isEmpty() ? this : backOff();
        if (!ack.getError().isEmpty()) return fail(ack.getError());
        if (ack.getComplete()) {
            log("sent database snapshot", ""); // spec OP-89
            return reportAndStop(true);
        }
        lastAckNanos = now();
        // The receiver requests chunks that it has already acknowledged, so it has restarted.
        if (ack.getNextSeq() == 0 && nextSeq > inFlight.size() + lost.size()) return fail("receiver restarted");
        if (!ack.getResumeAfter().isEmpty()) {
            encoder.resumeAfter(ack.getResumeAfter().toByteArray());
        }
        for (var chunks : List.of(inFlight, lost)) {
            while (!chunks.isEmpty() && chunks.getFirst().seq() < ack.getNextSeq()) {
                chunks.removeFirst();
                var sent = sentNanos.poll();
                boolean slow = sent != null
                        && lastAckNanos - sent > settings.resendAfter().toNanos();
                windowChunks = Math.min(Math.max(2, windowChunks + (slow ? -1 : 1)), maxWindowChunks);
            }
        }
        return fillWindow();
    }

    private Behavior<Command> onTick() {
        long now = now();
        if (now - lastAckNanos > settings.idleTimeout().toNanos()) return fail("timed out waiting for acknowledgement");
        if (now - Math.max(lastSendNanos, lastAckNanos)
                <= settings.resendAfter().toNanos()) {
            return this;
        }
        if (!sentNanos.isEmpty() && !source.peers().mayHaveLost(peer, sentNanos.getFirst())) return this;
        sentNanos.clear();
        // The receiver may only be busy, and would have to queue every window that is sent again.
        windowChunks = 1;
        while (!inFlight.isEmpty()) lost.addFirst(inFlight.removeLast());
        return fillWindow();
    }

    private Behavior<Command> fail(String reason) {
        log("failed to send database snapshot", reason);
        failed = true;
        inFlight.clear();
        lost.clear();
        encoder.close();
        return backOff();
    }

    /**
     * Starts or restarts the pause before the next transfer. A receiver without room postpones the next transfer by
     * repeating its rejection.
     */
    private Behavior<Command> backOff() {
        timers.startSingleTimer(new BackoffElapsed(), settings.resendAfter());
        return this;
    }

    private Behavior<Command> reportAndStop(boolean success) {
        delivered = success;
        transfer.owner.tell(new Finished(peer, transfer.id, encoder.metadata(), delivered));
        return Behaviors.stopped();
    }

    private void log(String message, String error) {
        var line = log.atInfo()
                .addKeyValue("remote-peer-id", Long.toHexString(peer))
                .addKeyValue("snapshot-index", encoder.metadata().index())
                .addKeyValue("chunks", nextSeq)
                .addKeyValue("took", Duration.ofNanos(now() - startNanos));
        (error.isEmpty() ? line : line.addKeyValue("error", error)).log(message);
    }

    private long now() {
        return source.environment().clock().nanoTime();
    }
}
