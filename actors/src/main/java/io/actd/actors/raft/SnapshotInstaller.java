package io.actd.actors.raft;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.applier.Applier;
import io.actd.actors.applier.ReceivedSnapshot;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.raft.Event;
import io.actd.raft.SnapshotMetadata;
import java.util.Objects;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Installs a snapshot received from the leader (§7): the receiver opens it, its metadata is written to the WAL, and
 * then the applier switches to it. One snapshot is installed at a time; of those requested meanwhile, only the newest
 * follows (D18). The Raft core emits no entries until installation finishes, so the applier never receives older ones.
 */
final class SnapshotInstaller {
    private final ActorRef<SnapshotReceiver.Command> receiver;
    private final ActorRef<SnapshotReceiver.OpenResponse> replyTo;
    private final ActorRef<Applier.Command> applier;
    private final WalQueue wal;
    private final MemberMetrics metrics;
    private @Nullable SnapshotMetadata current;
    private @Nullable ReceivedSnapshot opened;
    private @Nullable SnapshotMetadata next;

    SnapshotInstaller(
            ActorRef<SnapshotReceiver.Command> receiver,
            ActorRef<SnapshotReceiver.OpenResponse> replyTo,
            ActorRef<Applier.Command> applier,
            WalQueue wal,
            MemberMetrics metrics) {
        this.receiver = receiver;
        this.replyTo = replyTo;
        this.applier = applier;
        this.wal = wal;
        this.metrics = metrics;
    }

    void install(SnapshotMetadata snapshot) {
        if (current == null) begin(snapshot);
        else next = snapshot;
    }

    private void begin(SnapshotMetadata snapshot) {
        current = snapshot;
        metrics.installing(true);
        open();
    }

    /** Has the current snapshot loaded. This is repeated if the applier had to free its index first. */
    void open() {
        receiver.tell(new SnapshotReceiver.Open(Objects.requireNonNull(current), replyTo));
    }

    /** Handles the receiver's response. Returns an event for the Raft core, or null if there is none. */
    @Nullable
    Event onOpenResponse(SnapshotReceiver.OpenResponse response) {
        return switch (response) {
            case SnapshotReceiver.Opened success -> {
                opened = success.snapshot();
                wal.restart(success.metadata());
                wal.writeNext();
                yield null;
            }
            case SnapshotReceiver.NeedsMemory needed -> {
                applier.tell(new Applier.ReleaseIndex());
                yield null;
            }
            // If a newer snapshot was requested meanwhile, the Raft core keeps waiting for that one.
            case SnapshotReceiver.Unavailable unavailable ->
                beginNext() ? null : new Event.SnapshotAbandoned(unavailable.metadata());
        };
    }

    /**
     * Continues once the WAL durably records the snapshot, so that a restart finds the new store. Returns the event for
     * the core.
     */
    Event onPersisted(SnapshotMetadata snapshot) {
        applier.tell(new Applier.Install(Objects.requireNonNull(opened)));
        opened = null;
        beginNext();
        return new Event.SnapshotInstalled(snapshot);
    }

    private boolean beginNext() {
        current = null;
        var waiting = next;
        next = null;
        if (waiting != null) begin(waiting);
        else metrics.installing(false);
        return waiting != null;
    }
}
