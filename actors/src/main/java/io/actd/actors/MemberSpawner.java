package io.actd.actors;

import io.actd.actors.api.LogMemory;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.OperationTimer;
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
import io.actd.raft.RaftConfig;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Spawns and wires the actors of one member, as children of the guardian.
 *
 * <p>The member cannot run without any of them, so the guardian watches them all. Actors that can rebuild their state
 * from the applied state are restarted after an exception. A broken invariant or any other {@link Error} stops them
 * too.
 */
final class MemberSpawner {
    /**
     * Number of peers that can lag at once before the messages in flight to them exceed the memory budget. All learners
     * count as one.
     */
    private static final int MAX_LAGGING_PEERS = 4;

    private static final int MAX_INFLIGHT_MESSAGES = 512;
    private static final long MAX_INFLIGHT_BYTES = 8 << 20;
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    private final MemberFacade facade;
    private final ActorContext<Member.Command> context;
    private final ActorRef<Member.Command> guardian;
    private final MemberConfig config;
    private final MemberDependencies dependencies;
    private final Environment environment;
    private final MemberFiles files;

    private final PeerIdentity identity;
    private final OperationTimer walTimer;
    private final OperationTimer flushTimer;
    private final PeerMessageRouter routes;
    private final PeerTransport peers;
    private final WatchActivity watchActivity;

    /** The applier and the repairer notify each other, and the applier starts first. */
    private final CompletableFuture<ActorRef<StoreRepairer.Command>> startedRepairer = new CompletableFuture<>();

    /** Opens the network, and starts all actors. Afterwards the facade is usable, and messages from peers arrive. */
    static MemberActors spawn(
            ActorContext<Member.Command> context,
            MemberConfig config,
            MemberDependencies dependencies,
            MemberFiles files,
            MemberFacade facade) {
        facade.listener()
                .onEvent(new MemberEvent.Opened(
                        facade.memberId(), config.self().getName(), facade.state(), facade.memory()));
        return new MemberSpawner(context, config, dependencies, files, facade).spawnAll();
    }

    private MemberSpawner(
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
        this.watchActivity = new WatchActivity(environment.clock());
        this.files = files;
        this.facade = facade;
        this.identity =
                new PeerIdentity(files.disk().incarnation().id(), config.self().getID());
        this.walTimer = new OperationTimer(environment.clock());
        this.flushTimer = new OperationTimer(environment.clock());
        this.routes = new PeerMessageRouter(facade, guardian);
        this.peers = dependencies.network().open(context, identity, routes);
    }

    private MemberActors spawnAll() {
        var peerList = new PeerListUpdater(facade, config, peers, () -> guardian.tell(new Member.Removed()));
        var watchHub = spawnWatchHub();
        var lessor = spawnLessor();
        var forwarder = spawnForwarder(lessor);
        spawnRestarting(AutoCompactor.create(facade, config, environment), "auto-compactor");
        var flusher = spawnCritical(storeFlusher(), "store-flusher", StoreFlusher.DISPATCHER);
        var snapshots = snapshotDependencies();
        var receiver = spawnCritical(SnapshotReceiver.create(snapshots), "snapshot-receiver", StoreFlusher.DISPATCHER);
        files.wal().setSnapshotSize(() -> files.machine().view().store().space().sizeInUseBytes());
        var walReader = spawnCritical(WalReader.create(files.wal()), "wal-reader", StoreFlusher.DISPATCHER);
        var applier = applierDependencies(watchHub, lessor, flusher);
        var raftNode = spawnRaftNode(applier, snapshots, receiver, walReader, peerList);
        var queries = new PeerQueries(identity.memberId(), peers, context.getSystem());
        var statuses =
                new StatusExchange(facade, config, queries, context.getSystem().executionContext());
        var requests = new RequestActors(raftNode, lessor, forwarder, watchHub, flusher, peerList, queries, statuses);
        facade.attach(requests);

        var corruptionChecker = spawnCorruptionChecker();
        var repairer = spawnRepairer(raftNode);
        startedRepairer.complete(repairer);
        var delayMonitor = spawnDelayMonitor();
        var controller = dependencies.extensions().controller();
        var onReachabilityChanged = controller.start(facade, config.electionTimeout(), this::spawnRestarting);
        spawnSpaceMonitor(flusher, snapshots.room());
        var publisher = spawnRestarting(AttributePublisher.create(facade, config, this::onPublished), "publisher");
        var actors = new MemberActors(
                facade,
                new MemberShutdown(facade, guardian, controller, config),
                peers,
                requests,
                receiver,
                corruptionChecker,
                repairer,
                delayMonitor,
                publisher,
                onReachabilityChanged,
                Set.of(raftNode, walReader, receiver));
        routes.attach(actors);
        for (var child : context.getChildren()) context.watch(child); // the network's actors, too
        return actors;
    }

    private ActorRef<WatchHub.Command> spawnWatchHub() {
        var settings = WatchSettings.of(config.watchProgressInterval(), config.maxRequestBytes(), environment.memory());
        EventLoopSetup.of(context.getSystem().classicSystem().settings())
                .assign(WatchActivity.DISPATCHER, watchActivity::eventLoop);
        return spawnRestarting(
                WatchHub.create(WatchSource.of(facade, dependencies.metrics()), settings, watchActivity),
                "watch-hub",
                DispatcherSelector.fromConfig(WatchActivity.DISPATCHER));
    }

    private ActorRef<Lessor.Command> spawnLessor() {
        var settings =
                LessorSettings.of(config.electionTimeout(), config.leaseCheckpointInterval(), config.requestTimeout());
        var leases = new Lessor.Dependencies(facade, facade, settings, environment.clock(), dependencies.metrics());
        return spawnRestarting(Lessor.create(leases), "lessor", Lessor.DISPATCHER);
    }

    private ActorRef<LeaderForwarder.Command> spawnForwarder(ActorRef<Lessor.Command> lessor) {
        var forwarding = new LeaderForwarder.Dependencies(
                facade, facade::proposeChange, lessor, peers, config, environment.clock(), dependencies.metrics());
        return spawnRestarting(LeaderForwarder.create(forwarding), "forwarder", Lessor.DISPATCHER);
    }

    private ActorRef<CorruptionChecker.Command> spawnCorruptionChecker() {
        var checks = new CorruptionChecker.Dependencies(facade, peers, environment.clock(), config.corruptionChecks());
        return spawnRestarting(CorruptionChecker.create(checks), "corruption-checker", CorruptionChecker.DISPATCHER);
    }

    private ActorRef<StoreRepairer.Command> spawnRepairer(ActorRef<RaftNode.Command> raftNode) {
        Runnable checkStore = () -> raftNode.tell(new RaftNode.ToApplier(new Applier.CheckStore()));
        var repairs = new StoreRepairer.Dependencies(
                facade, peers, environment, config.electionTimeout(), checkStore, this::onMeasured);
        return spawnRestarting(StoreRepairer.create(repairs), "store-repairer", StoreRepairer.DISPATCHER);
    }

    private void spawnSpaceMonitor(ActorRef<StoreFlusher.Command> flusher, SnapshotRoom room) {
        var storage = new SpaceMonitor.Storage(environment.disk(), files.wal(), flusher, room);
        var monitor = SpaceMonitor.create(facade, config, storage, this::onMeasured);
        context.spawn(
                Supervision.restartSlowly(monitor, environment.failpoints()), "space-monitor", StoreFlusher.DISPATCHER);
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

    /** Runs on the applier's thread. */
    private void onStoreChanged() {
        guardian.tell(new Member.StoreChanged());
        startedRepairer.thenAccept(repairer -> repairer.tell(new StoreRepairer.Check()));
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

    private SnapshotDependencies snapshotDependencies() {
        return new SnapshotDependencies(
                identity,
                peers,
                files.machine(),
                files.stores(),
                new SnapshotRoom(() -> DiskSpace.of(environment.disk(), config.dataDir(), config.diskReserveBytes())),
                environment,
                SnapshotSettings.of(dependencies.storage().snapshotChunkBytes()),
                dependencies.metrics().snapshots());
    }

    private ApplierDependencies applierDependencies(
            ActorRef<WatchHub.Command> watchHub,
            ActorRef<Lessor.Command> lessor,
            ActorRef<StoreFlusher.Command> flusher) {
        return new ApplierDependencies(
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
                facade.storeFault,
                this::onStoreChanged);
    }

    private ActorRef<RaftNode.Command> spawnRaftNode(
            ApplierDependencies applier,
            SnapshotDependencies snapshots,
            ActorRef<SnapshotReceiver.Command> receiver,
            ActorRef<WalReader.Read> walReader,
            PeerListUpdater peerList) {
        var raft = new RaftNodeDependencies(
                config,
                raftConfig(),
                applier,
                facade,
                peers,
                facade.connections(),
                snapshots,
                receiver,
                walReader,
                () -> files.wal().firstIndexCheaperThanSnapshot(config.maxWalsForAbsentPeers()),
                walTimer,
                this::onStatus,
                peerList);
        return spawnCritical(RaftNode.create(raft), "raft-node", DispatcherSelector.fromConfig("actd.raft-dispatcher"));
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
                CommandPayload::changesOnlyData);
    }
}
