package io.actd.actors.role;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.ApplierDependencies;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSource;
import io.actd.actors.wal.WalReader;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.state.StateMachine;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The settings and collaborators of a {@link RaftNode}.
 *
 * @param applier the dependencies of the node's applier, which the node shares
 * @param walReader reads entries that are no longer in memory
 */
public record RaftNodeDependencies(
        RaftNodeSettings settings,
        ApplierDependencies applier,
        Peers peers,
        Snapshots snapshots,
        ActorRef<WalReader.Read> walReader,
        Listeners listeners) {
    /** Sends messages to peers, and tracks which of them are connected. */
    public record Peers(PeerTransport transport, PeerConnections connections) {}

    /** What the node needs to send snapshots as a leader and to install them as a follower. */
    public record Snapshots(SnapshotSource source, ActorRef<SnapshotReceiver.Command> receiver) {}

    /**
     * Callbacks that run on the node's thread and must not block.
     *
     * @param onStatus receives each new status
     * @param onMembershipChange runs at startup and whenever the applied membership has changed
     */
    public record Listeners(Consumer<RaftStatus> onStatus, Runnable onMembershipChange) {}

    long memberId() {
        return settings.raft().self();
    }

    StateMachine state() {
        return applier.state();
    }

    PendingResponses pending() {
        return applier.pending();
    }

    Environment environment() {
        return applier.environment();
    }

    MemberMetrics metrics() {
        return applier.metrics();
    }
}
