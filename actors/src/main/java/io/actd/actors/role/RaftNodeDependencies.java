package io.actd.actors.role;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.Applier;
import io.actd.actors.applier.ApplierDependencies;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.applier.ReadExecutor;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.lease.Lessor;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSource;
import io.actd.actors.wal.WalReader;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.state.StateMachine;
import io.actd.protocol.ServerVersion;
import io.actd.raft.RaftConfig;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The parts and settings that the {@link RaftNode} works with.
 *
 * @param peers sends messages to the other members
 * @param connections which other members are connected
 * @param version of this server, told to the others
 * @param receiver receives stores that leaders send
 * @param walReader reads entries that are no longer in memory
 * @param snapshots what a leader needs to send its store
 * @param onStatus called with each new status, on the node's thread; must not block
 * @param onMembershipChange run when the table of members has changed, on the node's thread; must not block
 * @param tick length of a tick
 * @param initialTickAdvance shorten the first election timeout if there is no leader to wait for
 * @param requestTimeout T (spec OP-61)
 * @param snapshotCount applied entries between two snapshot marks in the log
 * @param catchupEntries entries kept behind a mark
 */
public record RaftNodeDependencies(
        RaftConfig raft,
        Environment environment,
        StateMachine state,
        PendingResponses pending,
        ReadExecutor readExecutor,
        PeerTransport peers,
        PeerConnections connections,
        ServerVersion version,
        ActorRef<WatchHub.Command> watchHub,
        ActorRef<Lessor.Command> lessor,
        ActorRef<StoreFlusher.Command> flusher,
        ActorRef<SnapshotReceiver.Command> receiver,
        ActorRef<WalReader.Read> walReader,
        SnapshotSource snapshots,
        Consumer<RaftStatus> onStatus,
        Runnable onMembershipChange,
        Duration tick,
        boolean initialTickAdvance,
        Duration requestTimeout,
        long snapshotCount,
        long catchupEntries,
        MemberMetrics metrics) {
    ApplierDependencies applierDependencies(ActorRef<Applier.Report> owner) {
        return new ApplierDependencies(
                state, pending, readExecutor, owner, watchHub, lessor, flusher, environment, metrics);
    }
}
