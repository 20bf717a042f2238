package io.actd.actors.role;

import io.actd.actors.applier.Applier;
import io.actd.actors.applier.ApplierParts;
import io.actd.actors.applier.PendingReplies;
import io.actd.actors.applier.Readers;
import io.actd.actors.applier.StoreKeeper;
import io.actd.actors.api.Connections;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.RaftStatus;
import io.actd.persistence.environment.Environment;
import io.actd.actors.lease.Lessor;
import io.actd.actors.wal.LogReader;
import io.actd.actors.peer.PeerTransport;
import io.actd.protocol.ServerVersion;
import io.actd.raft.RaftConfig;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSource;
import io.actd.persistence.state.StateMachine;
import io.actd.actors.watch.WatchHub;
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
 * @param logReader reads entries that are no longer in memory
 * @param snapshots what a leader needs to send its store
 * @param onStatus called with each new status, on the node's thread; must not block
 * @param onMembers run when the table of members has changed, on the node's thread; must not block
 * @param tick length of a tick
 * @param headStart shorten the first election timeout if there is no leader to wait for
 * @param requestTimeout T (spec OP-61)
 * @param snapshotCount applied entries between two snapshot marks in the log
 * @param catchupEntries entries kept behind a mark
 */
public record NodeParts(
        RaftConfig raft,
        Environment environment,
        StateMachine state,
        PendingReplies pending,
        Readers readers,
        PeerTransport peers,
        Connections connections,
        ServerVersion version,
        ActorRef<WatchHub.Command> watchHub,
        ActorRef<Lessor.Command> lessor,
        ActorRef<StoreKeeper.Command> keeper,
        ActorRef<SnapshotReceiver.Command> receiver,
        ActorRef<LogReader.Read> logReader,
        SnapshotSource snapshots,
        Consumer<RaftStatus> onStatus,
        Runnable onMembers,
        Duration tick,
        boolean headStart,
        Duration requestTimeout,
        long snapshotCount,
        long catchupEntries,
        MemberMetrics metrics) {
    ApplierParts applierParts(ActorRef<Applier.Progress> owner) {
        return new ApplierParts(state, pending, readers, owner, watchHub, lessor, keeper, environment, metrics);
    }
}
