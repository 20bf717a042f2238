package io.actd.actors.snapshot;

import com.google.protobuf.ByteString;
import io.actd.actors.applier.ReceivedSnapshot;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.SnapshotAck;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.snapshot.CorruptSnapshotException;
import io.actd.statemachine.snapshot.SnapshotRestorer;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Receives snapshots from leaders, and loads the latest complete one when it is to be installed.
 *
 * <p>Senders: the peer message router sends {@link Chunk}, the {@code RaftNode} {@link Open}. Bounds: one transfer at a
 * time, limited by its sender's window; a newer transfer replaces it (D18). Failures: if a transfer is interrupted, its
 * store is kept and the next transfer resumes in it. If the data is corrupt or cannot be written, the sender is
 * notified and the store is deleted. If this actor fails, the member stops. Runs on the blocking dispatcher.
 *
 * <p>A snapshot never uses the disk's reserve. If it does not fit, the receiver rejects it, and repeats the rejection
 * until there is room.
 */
public final class SnapshotReceiver extends AbstractTimerBehavior<SnapshotReceiver.Command> {
    private static final Logger log = LoggerFactory.getLogger(SnapshotReceiver.class);

    /** The messages of the receiver. */
    public sealed interface Command {}

    /** A snapshot chunk has arrived. */
    public record Chunk(SnapshotChunk chunk) implements Command {}

    /** Loads this snapshot, which the Raft core wants to install. */
    public record Open(SnapshotMetadata metadata, ActorRef<OpenResponse> replyTo) implements Command {}

    private record Tick() implements Command {}

    /** Checks again whether the snapshot of this rejected chunk fits. */
    private record CheckRoom(SnapshotChunk chunk) implements Command {}

    /** The response to {@link Open}. */
    public sealed interface OpenResponse {}

    /** The snapshot is loaded. It takes effect once the WAL records it. */
    public record Opened(SnapshotMetadata metadata, ReceivedSnapshot snapshot) implements OpenResponse {}

    /**
     * The snapshot is complete, but can be loaded only after the applier has freed the key index of the current store.
     */
    public record NeedsMemory() implements OpenResponse {}

    /** The snapshot is incomplete, was superseded by a newer one, or cannot be loaded. */
    public record Unavailable(SnapshotMetadata metadata) implements OpenResponse {}

    private record IncomingSnapshot(
            long from,
            long transferId,
            SnapshotMetadata metadata,
            SnapshotRestorer restorer,
            ProgressReporter progress,
            long startNanos) {
        boolean contains(SnapshotChunk chunk) {
            return from == chunk.from() && transferId == chunk.transferId();
        }
    }

    /** A completely received, durable snapshot. Its backend stays open, since it is likely to be installed soon. */
    private record CompleteSnapshot(SnapshotMetadata metadata, Backend backend) {}

    private final SnapshotDependencies dependencies;
    /**
     * The highest transfer id of each sender; transfers with lower ids are obsolete. Cleared after the idle timeout.
     */
    private final Map<Long, Long> lastTransferIds = new HashMap<>();

    /** How much a received store has taken beyond the size that its sender announced, when it filled the disk. */
    private long overheadBytes;

    private long lastChunkNanos;
    private @Nullable IncomingSnapshot current;

    /** The chunk that {@link #current} needs next. */
    private long nextSeq;

    /** The chunks that have arrived before an earlier one, by their position. At most one window. */
    private final Map<Long, SnapshotChunk> waiting = new HashMap<>();

    private @Nullable CompleteSnapshot complete;
    /** The loaded snapshot that the applier has not installed yet. */
    private @Nullable Opened opened;

    private SnapshotReceiver(
            ActorContext<Command> context, TimerScheduler<Command> timers, SnapshotDependencies dependencies) {
        super(context, timers);
        this.dependencies = dependencies;
        this.lastChunkNanos = now();
        timers.startTimerWithFixedDelay(
                new Tick(), dependencies.settings().idleTimeout().dividedBy(10));
    }

    /** Creates the receiver, which must be spawned on the blocking dispatcher. */
    public static Behavior<Command> create(SnapshotDependencies dependencies) {
        return setup((context, timers) -> new SnapshotReceiver(context, timers, dependencies));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Chunk(SnapshotChunk chunk) -> onChunk(chunk);
            case Open(var metadata, var replyTo) -> replyTo.tell(open(metadata));
            case Tick tick -> onTick();
            case CheckRoom(SnapshotChunk chunk) -> onCheckRoom(chunk);
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PostStop) {
            interrupt();
            closeComplete();
        }
        return this;
    }

    // ---- receiving

    private void onChunk(SnapshotChunk chunk) {
        if (isAvailable(chunk.metadata())) {
            acknowledge(chunk, chunk.seq() + 1, true);
        } else if (current != null && current.contains(chunk)) {
            accept(current, chunk);
        } else if (chunk.transferId() <= lastTransferIds.getOrDefault(chunk.from(), 0L)) {
            reject(chunk, "transfer is obsolete");
        } else if (chunk.seq() > 0) {
            // The first chunk was lost, or this process started during the transfer.
            acknowledge(chunk, 0, false);
        } else {
            begin(chunk);
        }
    }

    /** Returns whether this snapshot need not be sent: it is applied, about to be applied, or already received. */
    private boolean isAvailable(SnapshotMetadata metadata) {
        return isApplied(metadata)
                || (opened != null && metadata.index() <= opened.metadata().index())
                || (complete != null && metadata.id().equals(complete.metadata().id()));
    }

    private boolean isApplied(SnapshotMetadata metadata) {
        return metadata.index() <= dependencies.machine().view().appliedIndex();
    }

    private void begin(SnapshotChunk first) {
        interrupt();
        closeComplete();
        lastTransferIds.put(first.from(), first.transferId());
        // A compaction may have turned all of an interrupted transfer into garbage.
        if (!fits(first)) deletePendingUpTo(Long.MAX_VALUE);
        if (!fits(first)) {
            awaitRoom(first);
            return;
        }
        dependencies.room().awaitedBytes = 0;
        dependencies.metrics().onReceiveStarted(first.from());
        var metadata = first.metadata();
        SnapshotRestorer restorer;
        try {
            restorer = dependencies.stores().newRestorer(dependencies.self().incarnationId(), metadata);
        } catch (UncheckedIOException e) {
            dependencies.metrics().onReceiveFailed(first.from());
            reject(first, "failed to start receiving: " + e.getMessage());
            return;
        }
        var progress = new ProgressReporter(
                dependencies.environment().clock(),
                "receiving database snapshot",
                ProgressReporter.Unit.BYTES,
                first.totalBytes(),
                line -> log(Level.INFO, metadata, line));
        current = new IncomingSnapshot(first.from(), first.transferId(), metadata, restorer, progress, now());
        nextSeq = 0;
        log(Level.INFO, metadata, "receiving database snapshot");
        if (restorer.resumeAfter() != null) log(Level.INFO, metadata, "resuming an interrupted snapshot transfer");
        accept(current, first);
    }

    private void accept(IncomingSnapshot transfer, SnapshotChunk arrived) {
        lastChunkNanos = now();
        long spareBytes = dependencies.room().measure().spareBytes();
        if (spareBytes < 0) {
            interrupt();
            deletePendingUpTo(Long.MAX_VALUE);
            long freedBytes = dependencies.room().measure().spareBytes() - spareBytes;
            overheadBytes = Math.max(0, freedBytes - arrived.totalBytes());
            awaitRoom(arrived);
            return;
        }
        long ahead = arrived.seq() - nextSeq;
        if (ahead >= 0 && ahead < dependencies.settings().windowChunks()) waiting.put(arrived.seq(), arrived);
        for (var chunk = waiting.remove(nextSeq); chunk != null; chunk = waiting.remove(nextSeq)) {
            long startNanos = now();
            try {
                long before = transfer.restorer.recordBytes();
                transfer.restorer.add(chunk.bytes().asReadOnlyByteBuffer(), chunk.last());
                transfer.progress.add(transfer.restorer.recordBytes() - before);
                nextSeq++;
            } catch (CorruptSnapshotException | UncheckedIOException e) {
                reject(chunk, String.valueOf(e.getMessage()));
                interrupt();
                deletePendingUpTo(Long.MAX_VALUE);
                return;
            }
            if (chunk.last()) {
                dependencies
                        .metrics()
                        .onReceiveSucceeded(chunk.from(), now() - transfer.startNanos, now() - startNanos);
                acknowledge(chunk, nextSeq, true);
                finish(transfer);
                return;
            }
        }
        acknowledge(arrived, nextSeq, false);
    }

    private boolean fits(SnapshotChunk chunk) {
        return dependencies.room().measure().missingFor(chunk.totalBytes() + overheadBytes) == 0;
    }

    private void awaitRoom(SnapshotChunk chunk) {
        lastChunkNanos = now();
        dependencies.room().awaitedBytes = chunk.totalBytes() + overheadBytes;
        reject(chunk, "the receiver needs " + ByteSizes.text(dependencies.room().missingBytes()) + " more disk space");
        timers.startTimerWithFixedDelay(
                CheckRoom.class,
                new CheckRoom(chunk),
                dependencies.settings().resendAfter().dividedBy(4));
    }

    /**
     * Stops waiting for disk space if none is needed any more, and otherwise repeats the rejection of the snapshot.
     * After two idle timeouts the leader may offer another snapshot, because its store may have shrunk.
     */
    private void onCheckRoom(SnapshotChunk chunk) {
        if (dependencies.room().missingBytes() == 0 || isAvailable(chunk.metadata())) {
            dependencies.room().awaitedBytes = 0;
            timers.cancel(CheckRoom.class);
        } else if (now() - lastChunkNanos
                < 2 * dependencies.settings().idleTimeout().toNanos()) {
            sendAck(chunk, 0, false, "the receiver needs more disk space");
        }
    }

    private void finish(IncomingSnapshot transfer) {
        current = null;
        waiting.clear();
        complete = new CompleteSnapshot(transfer.metadata, transfer.restorer.takeBackend());
        log(Level.INFO, transfer.metadata, "received and saved database snapshot");
    }

    private void acknowledge(SnapshotChunk chunk, long nextSeq, boolean finished) {
        sendAck(chunk, nextSeq, finished, "");
    }

    private void reject(SnapshotChunk chunk, String reason) {
        log(Level.WARN, chunk.metadata(), "rejected snapshot chunk: " + reason);
        sendAck(chunk, 0, false, reason);
    }

    private void sendAck(SnapshotChunk chunk, long nextSeq, boolean finished, String failure) {
        var ack = SnapshotAck.newBuilder()
                .setTransferId(chunk.transferId())
                .setNextSeq(nextSeq)
                .setComplete(finished)
                .setError(failure);
        var kept = current != null && current.contains(chunk) ? current.restorer.resumeAfter() : null;
        if (kept != null) ack.setResumeAfter(ByteString.copyFrom(kept));
        var envelope = Envelope.newBuilder().setSnapshotAck(ack);
        dependencies.peers().send(new PeerMessage.Protobuf(chunk.to(), chunk.from(), envelope));
    }

    // ---- opening

    private OpenResponse open(SnapshotMetadata metadata) {
        if (complete == null || !complete.metadata().id().equals(metadata.id())) return new Unavailable(metadata);
        if (dependencies.machine().mustReleaseIndex()) return new NeedsMemory();
        var backend = complete.backend();
        complete = null;
        var snapshot = load(metadata, backend);
        if (snapshot == null) return new Unavailable(metadata);
        log(Level.INFO, metadata, "applySnapshot: opened snapshot backend"); // spec OP-89
        opened = new Opened(metadata, snapshot);
        return opened;
    }

    private @Nullable ReceivedSnapshot load(SnapshotMetadata metadata, Backend backend) {
        try {
            var loaded = dependencies
                    .machine()
                    .load(new BufferedBackend(
                            backend, dependencies.environment().failpoints()));
            if (loaded.snapshotMetadata().id().equals(metadata.id())) {
                return new ReceivedSnapshot(dependencies.stores().takePending(), loaded);
            }
            loaded.close();
        } catch (UncheckedIOException e) {
            log.error("failed to load received snapshot at index {}", metadata.index(), e);
        }
        deletePendingUpTo(Long.MAX_VALUE);
        if (dependencies.machine().view().store().isIndexReleased()) {
            throw new IllegalStateException(
                    "the snapshot cannot be loaded, and only a restart can reload the local store");
        }
        return null;
    }

    // ---- cleanup

    private void onTick() {
        if (opened != null && isApplied(opened.metadata())) opened = null;
        if (complete != null && isApplied(complete.metadata())) closeComplete();
        if (current == null && complete == null) {
            deletePendingUpTo(
                    dependencies.room().measure().spareBytes() < 0
                            ? Long.MAX_VALUE
                            : dependencies.machine().view().appliedIndex());
        }
        if (now() - lastChunkNanos > dependencies.settings().idleTimeout().toNanos()) {
            // No delayed chunk can arrive by now, and a leader whose clock was set back must eventually be accepted
            // again.
            lastTransferIds.clear();
            if (current != null) log(Level.INFO, current.metadata, "timed out waiting for snapshot chunk");
            interrupt();
        }
    }

    private void closeComplete() {
        if (complete != null) complete.backend().close();
        complete = null;
    }

    /** Ends the current transfer, if there is one, and keeps its store. */
    private void interrupt() {
        if (current == null) return;
        dependencies.metrics().onReceiveFailed(current.from);
        current.restorer.close();
        waiting.clear();
        current = null;
    }

    /** Deletes the received snapshots up to this index. If the deletion fails, it is repeated after the next start. */
    private void deletePendingUpTo(long index) {
        try {
            dependencies.stores().deletePendingUpTo(index);
        } catch (UncheckedIOException e) {
            log.warn("failed to delete received snapshot", e);
        }
    }

    private void log(Level level, SnapshotMetadata metadata, String message) {
        log.atLevel(level).addKeyValue("snapshot-index", metadata.index()).log(message);
    }

    private long now() {
        return dependencies.environment().clock().nanoTime();
    }
}
