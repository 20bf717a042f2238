package io.actd.actors.raft;

import io.actd.actors.api.MemberListener;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.OperationTimer;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.ApplierDependencies;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.snapshot.SnapshotDependencies;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.wal.WalReader;
import io.actd.persistence.environment.Environment;
import io.actd.raft.RaftConfig;
import io.actd.statemachine.StateView;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The settings and collaborators of a {@link RaftNode}.
 *
 * @param applier the dependencies of the node's applier, which the node shares
 * @param proposals takes the commands that the node proposes itself
 * @param snapshots what a leader needs to send a snapshot
 * @param walReader reads entries that are no longer in memory
 * @param firstRetainableIndex returns the first index that the WAL may retain for a peer that is down
 * @param onStatus receives each new status, on the node's thread; must not block
 * @param onMembershipChange runs there at startup and whenever the applied membership has changed; must not block
 */
public record RaftNodeDependencies(
        MemberConfig config,
        RaftConfig raft,
        ApplierDependencies applier,
        ProposalApi proposals,
        PeerTransport peers,
        PeerConnections connections,
        SnapshotDependencies snapshots,
        ActorRef<SnapshotReceiver.Command> receiver,
        ActorRef<WalReader.Read> walReader,
        LongSupplier firstRetainableIndex,
        OperationTimer walTimer,
        Consumer<RaftStatus> onStatus,
        Runnable onMembershipChange) {

    long memberId() {
        return raft.self();
    }

    StateView state() {
        return applier.machine().view();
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

    MemberListener listener() {
        return applier.listener();
    }
}
