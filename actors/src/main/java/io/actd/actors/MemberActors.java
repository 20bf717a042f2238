package io.actd.actors;

import io.actd.actors.api.LogMemory;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.OperationTimer;
import io.actd.actors.api.Problem;
import io.actd.actors.api.RaftStatus;
import io.actd.actors.applier.Applier;
import io.actd.actors.applier.ApplierDependencies;
import io.actd.actors.applier.ReadExecutor;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.cluster.AttributePublisher;
import io.actd.actors.cluster.PeerListUpdater;
import io.actd.actors.cluster.StatusExchange;
import io.actd.actors.corruption.CorruptionChecker;
import io.actd.actors.corruption.StoreRepairer;
import io.actd.actors.dispatch.EventLoopSetup;
import io.actd.actors.forwarding.LeaderForwarder;
import io.actd.actors.health.DelayMonitor;
import io.actd.actors.health.Measurement;
import io.actd.actors.lease.Lessor;
import io.actd.actors.lease.LessorSettings;
import io.actd.actors.maintenance.AutoCompactor;
import io.actd.actors.maintenance.SpaceMonitor;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerQueries;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.raft.RaftNode;
import io.actd.actors.raft.RaftNodeDependencies;
import io.actd.actors.snapshot.SnapshotDependencies;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.snapshot.SnapshotRoom;
import io.actd.actors.snapshot.SnapshotSettings;
import io.actd.actors.supervision.Supervision;
import io.actd.actors.wal.WalReader;
import io.actd.actors.watch.WatchActivity;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchSettings;
import io.actd.actors.watch.WatchSource;
import io.actd.persistence.environment.DiskSpace;
import io.actd.persistence.environment.Environment;
import io.actd.protocol.Feature;
import io.actd.protocol.peer.PeerProto;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.raft.RaftConfig;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;

/**
 * Spawns and wires the actors of one member, as children of the guardian.
 *
 * <p>The member cannot run without any of them, so the guardian watches them all. Actors that can rebuild their state
 * from the applied state are restarted after an exception. A broken invariant or any other {@link Error} stops them
 * too.
 */
final class MemberActors {

    /**
     * Number of peers that can lag at once before the messages in flight to them exceed the memory budget. All learners
     * count as one.
     */
    private static final int MAX_LAGGING_PEERS = 4;

    private static final int MAX_INFLIGHT_MESSAGES = 512;
    private static final long MAX_INFLIGHT_BYTES = 8 << 20;
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    final MemberFacade facade;
    final MemberShutdown shutdown;
    private final ActorContext<Member.Command> context;
    private final ActorRef<Member.Command> guardian;
    private final MemberConfig config;
    private final MemberDependencies dependencies;
    private final Environment environment;
    private final MemberFiles files;

    private final PeerIdentity identity;
    private final OperationTimer walTimer;
    private final OperationTimer flushTimer;
    private final PeerTransport peers;
    private final WatchActivity watchActivity = new WatchActivity();
    final PeerListUpdater peerList;
    final PeerQueries queries;
    final StatusExchange statuses;
    final Runnable onReachabilityChanged;
    final ActorRef<RaftNode.Command> raftNode;
    final ActorRef<DelayMonitor.Command> delayMonitor;
    final ActorRef<WatchHub.Command> watchHub;
    final ActorRef<LeaderForwarder.Command> forwarder;
    final ActorRef<Lessor.Command> lessor;
    final ActorRef<StoreFlusher.Command> flusher;
    final ActorRef<SnapshotReceiver.Command> receiver;
    private final ActorRef<AttributePublisher.Command> publisher;
    final ActorRef<CorruptionChecker.Command> corruptionChecker;

    /** Null for a moment after the applier has started. */
    volatile @Nullable ActorRef<StoreRepairer.Command> repairer;

    /** These actors are not restarted alone, but the member can rebuild their state from its files. */
    final Set<ActorRef<?>> recoverable;

    /** Starts all actors; afterwards the facade is usable. */
    MemberActors(
            ActorContext<Member.Command> context,
            MemberConfig config,
            MemberDependencies dependencies,
            MemberFiles files,
            MemberFacade facade) {
        this.context = context;
        this.guardian = context.getSelf();
        this.config = config;
        this.dependencies = dependencies;
        this.environment = dependencies.environment();
        this.files = files;
        this.facade = facade;
        this.shutdown =
                new MemberShutdown(facade, guardian, dependencies.extensions().controller(), config);

        this.identity =
                new PeerIdentity(files.disk().incarnation().id(), config.self().getID());
        var metrics = dependencies.metrics();
        this.walTimer = new OperationTimer(environment.clock());
        this.flushTimer = new OperationTimer(environment.clock());

        facade.listener().onEvent(new MemberEvent.Opened(facade, config.self().getName()));
        var routes = new PeerMessageRouter(facade);
        this.peers = dependencies.network().open(context, identity, routes);
        this.peerList = new PeerListUpdater(facade, config, peers, () -> guardian.tell(new Member.Removed()));
        var watches = WatchSettings.of(config.watchProgressInterval(), config.maxRequestBytes(), environment.memory());
        EventLoopSetup.of(context.getSystem().classicSystem().settings())
                .assign(WatchActivity.DISPATCHER, watchActivity::eventLoop);
        this.watchHub = spawnRestarting(
                WatchHub.create(WatchSource.of(facade, metrics), watches, watchActivity),
                "watch-hub",
                DispatcherSelector.fromConfig(WatchActivity.DISPATCHER));
        var lessorSettings =
                LessorSettings.of(config.electionTimeout(), config.leaseCheckpointInterval(), config.requestTimeout());
        var leases = new Lessor.Dependencies(facade, facade, lessorSettings, environment.clock(), metrics);
        this.lessor = spawnRestarting(Lessor.create(leases), "lessor");
        var forwarding =
                new LeaderForwarder.Dependencies(facade, facade::promote, lessor, peers, config, environment.clock());
        this.forwarder = spawnRestarting(LeaderForwarder.create(forwarding), "forwarder");
        spawnRestarting(AutoCompactor.create(facade, config, environment), "auto-compactor");
        this.flusher = spawnCritical(storeFlusher(), "store-flusher", StoreFlusher.DISPATCHER);
        var snapshots = new SnapshotDependencies(
                identity,
                peers,
                files.machine(),
                files.stores(),
                new SnapshotRoom(() -> DiskSpace.of(environment.disk(), config.dataDir(), config.diskReserveBytes())),
                environment,
                SnapshotSettings.of(dependencies.storage().snapshotChunkBytes()),
                metrics.snapshots());
        this.receiver = spawnCritical(SnapshotReceiver.create(snapshots), "snapshot-receiver", StoreFlusher.DISPATCHER);
        files.wal().setSnapshotSize(() -> files.machine().view().store().space().sizeInUseBytes());
        var walReader = spawnCritical(WalReader.create(files.wal()), "wal-reader", StoreFlusher.DISPATCHER);
        this.raftNode = spawnCritical(
                RaftNode.create(raftNodeDependencies(snapshots, walReader)),
                "raft-node",
                DispatcherSelector.fromConfig("actd.raft-dispatcher"));
        this.recoverable = Set.of(raftNode, walReader, receiver);
        this.queries = new PeerQueries(identity.memberId(), peers, context.getSystem());
        this.statuses =
                new StatusExchange(facade, config, queries, context.getSystem().executionContext());
        facade.attach(this); // it may use only the fields that are set by now
        var checks = new CorruptionChecker.Dependencies(facade, peers, environment.clock(), config.corruptionChecks());
        this.corruptionChecker =
                spawnRestarting(CorruptionChecker.create(checks), "corruption-checker", CorruptionChecker.DISPATCHER);
        Runnable checkStore = () -> raftNode.tell(new RaftNode.ToApplier(new Applier.CheckStore()));
        var repairs = new StoreRepairer.Dependencies(
                facade, peers, environment, config.electionTimeout(), checkStore, this::onMeasured);
        this.repairer = spawnRestarting(StoreRepairer.create(repairs), "store-repairer", StoreRepairer.DISPATCHER);
        this.delayMonitor = spawnDelayMonitor();
        this.onReachabilityChanged =
                dependencies.extensions().controller().start(facade, config, this::spawnRestarting);
        routes.attach(this);
        var storage = new SpaceMonitor.Storage(environment.disk(), files.wal(), flusher, snapshots.room());
        var spaceMonitor = SpaceMonitor.create(facade, config, storage, this::onMeasured);
        context.spawn(
                Supervision.restartSlowly(spaceMonitor, environment.failpoints()),
                "space-monitor",
                StoreFlusher.DISPATCHER);
        this.publisher = spawnRestarting(AttributePublisher.create(facade, config, this::onPublished), "publisher");
        for (var child : context.getChildren()) context.watch(child); // the network's actors, too
    }

    private ActorRef<DelayMonitor.Command> spawnDelayMonitor() {
        var monitor = DelayMonitor.create(new DelayMonitor.Dependencies(
                facade, config, peers, environment.clock(), walTimer, flushTimer, this::onMeasured));
        return spawnRestarting(monitor, "delay-monitor", DispatcherSelector.fromConfig("actd.health-dispatcher"));
    }

    private void onMeasured(Measurement measurement) {
        guardian.tell(new Member.Measured(measurement));
    }

    private void onPublished() {
        facade.listener().onEvent(new MemberEvent.CaughtUp());
        guardian.tell(new Member.Published());
    }

    /**
     * Publishes the fault of the store, or its end, on the applier's thread. The calls that it completes next must
     * already see the new status.
     */
    private void onStoreChanged(@Nullable Problem fault) {
        facade.publishStoreFault(fault);
        guardian.tell(new Member.StoreChanged());
        if (repairer != null) repairer.tell(new StoreRepairer.Check());
    }

    private <T> ActorRef<T> spawnRestarting(Behavior<T> behavior, String name) {
        return spawnRestarting(behavior, name, Props.empty());
    }

    private <T> ActorRef<T> spawnRestarting(Behavior<T> behavior, String name, Props props) {
        return context.spawn(Supervision.restartOnFailure(behavior, environment.failpoints()), name, props);
    }

    private <T> ActorRef<T> spawnCritical(Behavior<T> behavior, String name, Props props) {
        return context.spawn(Supervision.stopOnFailure(behavior, environment.failpoints()), name, props);
    }

    private Behavior<StoreFlusher.Command> storeFlusher() {
        var pacing = new StoreFlusher.CompactionPacing(config.compactionBatchLimit(), config.compactionPause());
        var flushing = new StoreFlusher.Dependencies(
                files.machine().view(), files.stores(), pacing, environment.clock(), dependencies.metrics());
        return StoreFlusher.create(flushing, files.storeName());
    }

    private RaftNodeDependencies raftNodeDependencies(
            SnapshotDependencies snapshots, ActorRef<WalReader.Read> walReader) {

        var applier = new ApplierDependencies(
                files.machine(),
                () -> facade.status().persistedIndex(),
                facade.pending,
                new ReadExecutor(context.getSystem().executionContext()),
                watchHub,
                watchActivity,
                lessor,
                flusher,
                config.flushInterval(),
                flushTimer,
                environment,
                dependencies.metrics(),
                facade.listener(),
                this::onStoreChanged);
        return new RaftNodeDependencies(
                config,
                raftConfig(),
                applier,
                facade,
                peers,
                facade.connections(),
                snapshots,
                receiver,
                walReader,
                walTimer,
                this::onStatus,
                peerList);
    }

    /** Publishes Raft's status, and reports a change of the leader, term or role. Runs on the Raft node's thread. */
    private void onStatus(RaftStatus status) {
        var before = facade.status();
        if (before.leader() != status.leader() || before.term() != status.term()) {
            facade.listener().onEvent(new MemberEvent.LeaderChanged(status));
        }
        facade.publish(status);
        if (before.leader() != status.leader()) peers.leader(status.leader());
        if (before.leader() != status.leader() || before.role() != status.role()) {
            guardian.tell(new Member.RoleChanged(status));
        }
    }

    private RaftConfig raftConfig() {
        var memory = environment.memory();
        long proposals = memory.of(LogMemory.PROPOSALS).limitBytes();
        return new RaftConfig(
                identity.memberId(),
                Math.toIntExact(
                        config.electionTimeout().toMillis() / config.heartbeat().toMillis()),
                config.preVote(),
                /* checkQuorum= */ true,
                MAX_INFLIGHT_MESSAGES,
                Math.min(MAX_INFLIGHT_BYTES, memory.of(LogMemory.UNSENT).limitBytes() / MAX_LAGGING_PEERS),
                MAX_MESSAGE_BYTES,
                /* maxUncommittedBytes= */ proposals,
                memory.of(LogMemory.ENTRIES).limitBytes()
                        + memory.of(LogMemory.UNFLUSHED).limitBytes()
                        + proposals,
                change -> ConfChanges.removedMember(change.bytes()),
                () -> facade.state().members().allows(Feature.FOLLOWER_COMMIT),
                CommandPayload::changesOnlyData);
    }

    /**
     * Fails the pending proposals, and after a graceful stop tells the peers that this member leaves. Called when all
     * actors have stopped, so that no message to a peer can follow the announcement.
     */
    void onStopped(boolean graceful) {
        facade.close();
        if (!graceful) return;
        var body = PeerProto.Leaving.newBuilder();
        facade.listener().onEvent(new MemberEvent.Leaving(body));
        var leaving = Envelope.newBuilder().setLeaving(body);
        for (var other : files.machine().view().members().all()) {
            if (other.getID() != identity.memberId()) {
                peers.send(new PeerMessage.Protobuf(identity.memberId(), other.getID(), leaving));
            }
        }
    }

    /** Notifies the actors that need a leader that it has changed, or that there is none. */
    void onLeaderChanged() {
        forwarder.tell(new LeaderForwarder.LeaderChanged());
        publisher.tell(new AttributePublisher.LeaderChanged());
    }
}
