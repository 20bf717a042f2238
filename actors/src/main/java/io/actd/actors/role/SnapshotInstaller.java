package io.actd.actors.role;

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
 * Installs a store that the leader has sent (§7). The receiver opens it, its mark is written to the log, then the
 * applier takes it over. One store is installed at a time; of those requested meanwhile only the newest comes next
 * (D18). Until the end the rules hand out no entries, so the applier never gets older ones.
 */
final class SnapshotInstaller {
    private final ActorRef<SnapshotReceiver.Command> receiver;
    private final ActorRef<SnapshotReceiver.Answer> answers;
    private final ActorRef<Applier.Command> applier;
    private final WalQueue log;
    private final MemberMetrics metrics;
    private @Nullable SnapshotMetadata current;
    private @Nullable ReceivedSnapshot opened;
    private @Nullable SnapshotMetadata next;

    SnapshotInstaller(
            ActorRef<SnapshotReceiver.Command> receiver,
            ActorRef<SnapshotReceiver.Answer> answers,
            ActorRef<Applier.Command> applier,
            WalQueue log,
            MemberMetrics metrics) {
        this.receiver = receiver;
        this.answers = answers;
        this.applier = applier;
        this.log = log;
        this.metrics = metrics;
    }

    void ask(SnapshotMetadata mark) {
        if (current == null) begin(mark);
        else next = mark;
    }

    private void begin(SnapshotMetadata mark) {
        current = mark;
        metrics.installing(true);
        receiver.tell(new SnapshotReceiver.Open(mark, answers));
    }

    /** Handles the receiver's answer. Returns an event for the rules, null if there is none. */
    @Nullable
    Event answered(SnapshotReceiver.Answer answer) {
        return switch (answer) {
            case SnapshotReceiver.Opened now -> {
                opened = now.store();
                log.restart(now.mark());
                log.writeNext();
                yield null;
            }
            // The rules still wait for the newer store that they asked for meanwhile.
            case SnapshotReceiver.NotAtHand not -> beginNext() ? null : new Event.SnapshotAbandoned(not.mark());
        };
    }

    /** The log restarts behind the mark, durably: from now on a start finds the new store. */
    Event durable(SnapshotMetadata mark) {
        applier.tell(new Applier.Install(Objects.requireNonNull(opened)));
        opened = null;
        beginNext();
        return new Event.SnapshotInstalled(mark);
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
