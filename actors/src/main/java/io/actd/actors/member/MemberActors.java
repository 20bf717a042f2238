package io.actd.actors.member;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.PendingResponses;
import io.actd.actors.applier.ReadExecutor;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.corruption.CorruptionChecker;
import io.actd.actors.lease.Lessor;
import io.actd.actors.lease.LessorSettings;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.role.RaftNode;
import io.actd.actors.role.RaftNodeDependencies;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotSettings;
import io.actd.actors.snapshot.SnapshotSource;
import io.actd.actors.supervision.Supervision;
import io.actd.actors.wal.WalReader;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchSettings;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.ServerVersion;
import io.actd.raft.RaftConfig;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Creates the actors of one member, which are the guardian's children, and connects them.
 *
 * <p>None of them may end while the member goes on, so the guardian watches them all. Actors that find their data in the
 * applied state are restarted after an exception. A broken invariant or any other {@link Error} ends them, too.
 */
final class MemberActors {
    private static final SnapshotSettings SNAPSHOTS = SnapshotSettings.DEFAULTS;

    /** Peers that may be behind at the same time before the messages to them exceed their memory limit. */
    private static final int PEERS_AT_ONCE = 4;

    /** Tells the guardian about changes. Called on any thread; must not block. */
    interface Listener {
        void onStatus(RaftStatus status);

        /** This member has published its name and client URLs to the cluster. */
        void onPublished();

        /** This member has applied its own removal. */
        void onRemoved();
    }

    private final ActorContext<?> context;
    private final MemberConfig config;
    private final MemberDependencies parts;
    private final MemberFiles files;
    private final MemberFacade door;
    private final PendingResponses pending;
    private final PeerIdentity identity;
    private final PeerTransport peers;
    private final PeerListUpdater roster;
    private final ActorRef<WatchHub.Command> watchHub;
    private final ActorRef<LeaderForwarder.Command> forwarder;
    private final ActorRef<Lessor.Command> lessor;
    private final ActorRef<StoreFlusher.Command> keeper;
    private final ActorRef<SnapshotReceiver.Command> receiver;
    private final ActorRef<WalReader.Read> logReader;
    private final ActorRef<AttributePublisher.Command> publisher;
    private final ActorRef<CorruptionChecker.Command> corruptionWatch;

    /** Starts all actors; afterwards the door can be used. */
    MemberActors(
            ActorContext<?> context,
            MemberConfig config,
            MemberDependencies parts,
            MemberFiles files,
            MemberFacade door,
            PendingResponses pending,
            Listener listener) {
        this.context = context;
        this.config = config;
        this.parts = parts;
        this.files = files;
        this.door = door;
        this.pending = pending;
        this.identity =
                new PeerIdentity(files.disk().incarnation().id(), config.self().getID());
        var environment = parts.environment();
        var metrics = parts.metrics();
        var versions = new PeerVersions();
        var routes = new PeerMessageRouter(door.connections(), versions);
        this.peers = parts.network().open(context, identity, routes);
        this.roster =
                new PeerListUpdater(config, files.state().members(), peers, door.connections(), listener::onRemoved);
        this.watchHub = restarted(WatchHub.create(door, watching(), metrics), "watch-hub");
        this.lessor = restarted(Lessor.create(door, door, leasing(), environment.clock(), metrics), "lessor");
        this.forwarder =
                restarted(LeaderForwarder.create(door, lessor, peers, config, environment.clock()), "forwarder");
        restarted(AutoCompactor.create(door, config, environment), "auto-compactor");
        this.keeper = vital(storeKeeper(), "store-keeper", StoreFlusher.dispatcher());
        this.receiver = vital(snapshotReceiver(), "snapshot-receiver", SnapshotReceiver.dispatcher());
        this.logReader = vital(WalReader.create(files.wal()), "log-reader", WalReader.dispatcher());
        var raftNode = vital(RaftNode.create(nodeParts(listener)), "raft-node", Props.empty());
        door.attach(new MemberFacade.Rooms(raftNode, watchHub, lessor, keeper, forwarder));
        this.corruptionWatch = context.spawn(
                Supervision.restartOnFailure(corruptionWatch(raftNode), environment.failpoints()),
                "corruption-watch",
                CorruptionChecker.dispatcher());
        routes.attach(new PeerMessageRouter.Rooms(raftNode, forwarder, receiver, corruptionWatch, roster::introduce));
        var spaceWatch = SpaceMonitor.create(door, config, environment.disk());
        context.spawn(
                Supervision.supervise(spaceWatch, environment.failpoints(), SpaceMonitor.ON_FAILURE),
                "space-watch",
                StoreFlusher.dispatcher());
        this.publisher =
                restarted(AttributePublisher.create(door, versions, config, listener::onPublished), "publisher");
        for (var child : context.getChildren()) context.watch(child); // the network's actors, too
    }

    private WatchSettings watching() {
        return WatchSettings.of(
                config.watchProgressInterval(),
                config.maxRequestBytes(),
                parts.environment().memory());
    }

    private LessorSettings leasing() {
        return LessorSettings.of(config.electionTimeout(), config.leaseCheckpoints(), config.requestTimeout());
    }

    private <T> ActorRef<T> restarted(Behavior<T> behavior, String name) {
        return context.spawn(
                Supervision.restartOnFailure(behavior, parts.environment().failpoints()), name);
    }

    private <T> ActorRef<T> vital(Behavior<T> behavior, String name, Props props) {
        return context.spawn(
                Supervision.stopOnFailure(behavior, parts.environment().failpoints()), name, props);
    }

    private Behavior<StoreFlusher.Command> storeKeeper() {
        var pace = new StoreFlusher.CompactionPacing(config.compactionBatchRows(), config.compactionPause());
        var stores = new StoreFlusher.Storage(files.state(), files.stores(), files.storeName());
        return StoreFlusher.create(stores, pace, parts.environment().clock(), parts.metrics());
    }

    private Behavior<SnapshotReceiver.Command> snapshotReceiver() {
        return SnapshotReceiver.create(new SnapshotReceiver.Dependencies(
                identity,
                peers,
                files.state(),
                files.stores(),
                parts.environment(),
                SNAPSHOTS,
                parts.metrics().snapshots()));
    }

    private Behavior<CorruptionChecker.Command> corruptionWatch(ActorRef<RaftNode.Command> raftNode) {
        return CorruptionChecker.create(new CorruptionChecker.Parts(
                door, door, door, peers, raftNode, receiver, parts.environment().clock(), config.corruptionChecks()));
    }

    private RaftNodeDependencies nodeParts(Listener listener) {
        var state = files.state();
        return new RaftNodeDependencies(
                raftConfig(),
                parts.environment(),
                state,
                pending,
                new ReadExecutor(context.getSystem().executionContext()),
                peers,
                door.connections(),
                ServerVersion.parse(config.serverVersion()),
                watchHub,
                lessor,
                keeper,
                receiver,
                logReader,
                new SnapshotSource(
                        state,
                        identity,
                        peers,
                        parts.environment().clock(),
                        SNAPSHOTS,
                        parts.metrics().snapshots()),
                listener::onStatus,
                roster,
                config.heartbeat(),
                config.headStart(),
                config.requestTimeout(),
                config.snapshotCount(),
                config.catchupEntries(),
                parts.metrics());
    }

    private RaftConfig raftConfig() {
        var defaults = RaftConfig.of(identity.memberId());
        var memory = parts.environment().memory();
        long proposals = memory.of(Budget.PROPOSALS).limitBytes();
        return new RaftConfig(
                identity.memberId(),
                Math.toIntExact(
                        config.electionTimeout().toMillis() / config.heartbeat().toMillis()),
                1,
                config.preVote(),
                defaults.checkQuorum(),
                defaults.maxInflightMessages(),
                Math.min(defaults.maxInflightBytes(), memory.of(Budget.PEERS).limitBytes() / PEERS_AT_ONCE),
                defaults.maxMessageBytes(),
                proposals,
                memory.of(Budget.LOG).limitBytes() + memory.of(Budget.STORE).limitBytes() + proposals);
    }

    /** Tells the other members that this one stops; nothing may be sent after it. */
    void sayGoodbye() {
        for (var other : files.state().members().all()) {
            if (other.getID() != identity.memberId()) {
                peers.send(new PeerMessage.Leaving(identity.memberId(), other.getID()));
            }
        }
    }

    /** This member's peer URLs in the last membership that had it. */
    List<String> ownPeerUrls() {
        return roster.ownPeerUrls();
    }

    /** Compares the store with those of the other members; see {@link CorruptionChecker.CheckBeforeServing}. */
    void checkStore(Consumer<Boolean> whenDone) {
        corruptionWatch.tell(new CorruptionChecker.CheckBeforeServing(whenDone));
    }

    /** Tells the actors that need a leader that another member leads, or none. */
    void leaderChanged() {
        forwarder.tell(LeaderForwarder.LeaderChanged.INSTANCE);
        publisher.tell(AttributePublisher.LeaderChanged.INSTANCE);
    }
}
