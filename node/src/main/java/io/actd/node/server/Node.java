package io.actd.node.server;

import com.typesafe.config.Config;
import io.actd.actors.bootstrap.ClusterDirectory;
import io.actd.actors.bootstrap.ClusterDirectoryClient;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.member.ExitReason;
import io.actd.actors.member.Member;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.StorageSettings;
import io.actd.actors.peer.PeerConfig;
import io.actd.actors.peer.TcpNetwork;
import io.actd.grpc.ApiServer;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.MemberIdentity;
import io.actd.node.config.NodeConfig;
import io.actd.node.discovery.Discovery;
import io.actd.node.discovery.DiscoveryException;
import io.actd.node.dispatch.ActorSystems;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.Url;
import io.actd.node.metrics.NodeMetrics;
import io.actd.node.tls.PeerTls;
import io.actd.persistence.backend.BackendFactory;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.WalMetadata;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.Done;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.management.javadsl.ReadinessCheckSetup;
import org.apache.pekko.remote.RemoteTransportException;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One running member with its listeners: started in the order of spec OP-30, stopped in that of OP-62. */
public final class Node {
    private static final Logger log = LoggerFactory.getLogger(Node.class);
    private static final Duration MEMBER_STOP = Duration.ofSeconds(60);
    private static final Duration ABANDON = Duration.ofSeconds(10);

    private static final String REMOVED = String.valueOf(new MemberRemovedException().getMessage());

    private final NodeConfig config;
    private final HostProcess program;
    private final ShutdownThread lifetime;
    private final Environment environment;
    private final CompletableFuture<MemberApi> opened = new CompletableFuture<>();
    private final CompletableFuture<MemberApi> ready = new CompletableFuture<>();
    private final NodeMetrics metrics;
    private final TcpNetwork network;
    private final ActorSystem<Object> system;

    private final Listeners listeners;
    private final DuplicateBootstrapMonitor secondBootstrap;
    private final NodeRestarter restart;
    /** The response to other members while the log is opened. */
    private volatile DescribeResponse starting = NotReady.INSTANCE;
    /** Null if there is a log already, or nothing was begun yet. */
    private volatile @Nullable BootstrapOrJoin arrival;

    private volatile boolean stopping;

    private Node(
            NodeConfig config, Security security, Failpoints failpoints, HostProcess program, ShutdownThread lifetime) {
        var clock = program.clock();
        var random =
                new SplittableRandom(clock.nanoTime() ^ ProcessHandle.current().pid() << 40);
        this.config = config;
        this.program = program;
        this.lifetime = lifetime;
        this.environment = new Environment(clock, new SystemDisk(), random, failpoints, MemoryBudgets.ofProcess());
        lifetime.onClose(MemoryBudgets::leaveProcess);
        this.metrics = new NodeMetrics(config);
        lifetime.onClose(metrics::close);
        var tls = new PeerTls(
                () -> security.peersOrOpen(config), () -> Security.memberHosts(config, opened.getNow(null)));
        this.network = new TcpNetwork(metrics.peers(), environment, tls, this::onOtherHistory);
        lifetime.onClose(network::close);
        security.audit().ifPresent(audit -> metrics.showAudit(audit::dropped));
        this.system = createSystem(tls);
        this.listeners = new Listeners(system, config, metrics, security);
        this.secondBootstrap = new DuplicateBootstrapMonitor(
                new ClusterDirectoryClient(network), config, environment, () -> readyMember() != null);
        this.restart = new NodeRestarter(program);
    }

    private void watchSystem() throws StartupException {
        lifetime.onClose(this::onTerminated);
        system.getWhenTerminated().thenRun(lifetime::close);
        // After a fatal error in one of Pekko's own actors the system may never terminate, but its shutdown times out.
        var shutdown = CoordinatedShutdown.get(system);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "lifetime", () -> {
            shutdown.runAll(CoordinatedShutdown.unknownReason()).whenComplete((done, timeout) -> lifetime.close());
            return CompletableFuture.completedFuture(Done.getInstance());
        });
        if (shutdown.getShutdownReason().isPresent()) throw new StartupException("the member stopped while starting");
    }

    /** Raft does not need Artery, so the member also starts if Artery cannot. */
    private ActorSystem<Object> createSystem(PeerTls tls) {
        var guardian = Guardian.create(this::member);
        try {
            var peers = PeerConfig.of(
                    PortCheck.freeOnLoopback(),
                    ComponentSettings.arteryUrls(config),
                    config.places().peers().stream().allMatch(Url::secure));
            return ActorSystems.create(guardian, ComponentSettings.SYSTEM_NAME, setup(peers, tls));
        } catch (IOException | RemoteTransportException e) {
            log.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("failed to start Artery; running without Pekko Cluster");
            return ActorSystems.create(
                    guardian, ComponentSettings.SYSTEM_NAME, setup(PeerConfig.withoutCluster(), tls));
        }
    }

    private ActorSystemSetup setup(Config peers, PeerTls tls) {
        var classes = program.classes().orElseGet(Node.class::getClassLoader);
        var settings = ComponentSettings.system(peers, program.overrides(), classes);
        var setup = ActorSystemSetup.create(
                BootstrapSetup.create(Optional.of(classes), Optional.of(settings), Optional.empty()));
        setup = setup.withSetup(SSLEngineProviderSetup.create(system -> tls.forArtery()));
        return config.places().management().isEmpty()
                ? setup
                : setup.withSetup(ReadinessCheckSetup.create(system -> List.of(this::isReady)));
    }

    private void onOtherHistory(List<String> peerUrls) {
        var member = opened.getNow(null);
        if (member != null) secondBootstrap.onOtherHistory(member, peerUrls);
    }

    private CompletionStage<Boolean> isReady() {
        return listeners.isReady();
    }

    private Behavior<Member.Command> member(MemberConfig memberConfig) {
        var storage = StorageSettings.DEFAULT.withEngine(
                BackendFactory.of(config.history().backend()));
        var parts = new MemberDependencies(environment, storage, program.network(network), metrics.member());
        return Member.create(memberConfig, parts, opened::complete, ready);
    }

    private void openPeerPorts() throws StartupException {
        var directory = system.systemActorOf(
                ClusterDirectory.create(this::beforeMember, () -> opened.getNow(null), this::readyMember),
                ClusterDirectory.NAME,
                Props.empty());
        try {
            network.listen(
                    StartupLog.texts(config.places().peers()),
                    system,
                    ClusterDirectoryClient.responder(directory, system));
        } catch (IOException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Null until it serves. */
    private @Nullable MemberApi readyMember() {
        return ready.isCompletedExceptionally() ? null : ready.getNow(null);
    }

    /**
     * Starts a member and returns when it serves clients. If its disk has lost data, the member begins anew in its cluster, once
     * the cluster has given its place to an empty disk. If it learns later that it has bootstrapped a cluster that exists already,
     * it restarts within this process.
     *
     * @throws StartupException if it can not be started; whatever was started is stopped again
     */
    public static Node start(NodeConfig config, Failpoints failpoints, HostProcess program) throws StartupException {
        var existing = superseded(config);
        if (existing.isPresent()) {
            return start(
                    DuplicateBootstrapMonitor.rejoining(config, new SystemDisk(), existing.get()),
                    failpoints,
                    program,
                    true);
        }
        try {
            return start(config, failpoints, program, false);
        } catch (StartupException e) {
            if (superseded(config).isPresent()) return start(config, failpoints, program);
            if (!e.isForMemoryLost() || config.founding().forceNew() || !hasOthers(config)) throw e;
            if (!config.founding().replaceLostDisks()) {
                throw new StartupException(
                        e.getMessage() + "; the others have its data: move " + config.dataDir()
                                + " aside and start this member again",
                        e);
            }
            log.atWarn()
                    .addKeyValue("reason", e.getMessage())
                    .log(
                            "this member can not go on with its disk; asking the others to give its place to an empty one");
            return start(config, failpoints, program, true);
        }
    }

    private static Optional<MarkerFile.Members> superseded(NodeConfig config) {
        return config.founding().forceNew()
                ? Optional.empty()
                : MarkerFile.SUPERSEDED.read(new SystemDisk(), config.dataDir());
    }

    private static boolean hasOthers(NodeConfig config) {
        try {
            return !InitialCluster.of(discovered(config)).others().isEmpty();
        } catch (ConfigException | StartupException e) {
            return false; // flags that were last checked at the first start
        }
    }

    /** Adds the founders that a discovery service knows, if the flags name such a service. Waits until all founders are there. */
    private static NodeConfig discovered(NodeConfig config) throws StartupException {
        var flags = config.founding().discovery();
        if (flags.isEmpty()) return config;
        try {
            return config.withFounders(Discovery.founders(
                    flags.get(), config.name(), config.places().advertisedPeers()));
        } catch (DiscoveryException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }

    /** @param anew begin as if the disk were empty, in the cluster that exists */
    private static Node start(NodeConfig given, Failpoints failpoints, HostProcess program, boolean anew)
            throws StartupException {
        var lifetime = new ShutdownThread();
        try {
            return start(given, failpoints, program, anew, lifetime);
        } catch (Throwable failure) {
            lifetime.close().join();
            throw failure;
        }
    }

    private static Node start(
            NodeConfig given, Failpoints failpoints, HostProcess program, boolean anew, ShutdownThread lifetime)
            throws StartupException {
        checkPorts(given.places());
        DataDir.prepare(given.dataDir());
        DataDir.claim(given.dataDir(), lifetime);
        Optional<WalMetadata> owner = anew ? Optional.empty() : DataDir.owner(new SystemDisk(), given.walDir());
        if (owner.isPresent()) DataDir.checkRestored(new SystemDisk(), given);
        var config = owner.isPresent() ? given : discovered(given);
        var security = Security.open(config);
        security.audit().ifPresent(audit -> lifetime.onClose(audit::close));
        // A member that has a log ignores the flags about a new cluster (spec OP-32).
        var cluster = owner.isPresent() ? null : initialCluster(config);
        var node = new Node(config, security, failpoints, program, lifetime);
        try {
            owner.ifPresent(node::tellHistory);
            node.watchSystem();
            node.openPeerPorts();
            node.listeners.openMetrics(node::obstacle);
            var identity = cluster == null
                    ? MemberIdentity.restarted(
                            config, owner.get().memberId(), owner.get().clusterId())
                    : node.arrive(cluster, anew);
            StartupLog.write(config, identity, owner.isPresent());
            node.run(identity);
            node.restartIfSuperseded(given, failpoints);
        } catch (Throwable e) { // Pekko also throws checked exceptions that it does not declare
            node.abandon();
            throw e;
        }
        return node;
    }

    /**
     * Waits until nothing of it runs any more, so that its files and ports can be used again; gives up after {@link #ABANDON}.
     */
    private void abandon() {
        stopping = true;
        system.terminate();
        try {
            system.getWhenTerminated().toCompletableFuture().get(ABANDON.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            log.atWarn().setCause(e).log("a member that could not start does not end");
        }
    }

    private static void checkPorts(NodeConfig.Places places) throws StartupException {
        log.atInfo()
                .addKeyValue("listen-peer-urls", StartupLog.texts(places.peers()))
                .log("configuring peer listeners");
        PortCheck.check(places.peers());
        log.atInfo()
                .addKeyValue("listen-client-urls", StartupLog.texts(places.clients()))
                .log("configuring client listeners");
        PortCheck.check(places.clients());
        PortCheck.check(places.http());
        PortCheck.check(places.metrics());
        PortCheck.check(places.management());
    }

    private static InitialCluster initialCluster(NodeConfig config) throws StartupException {
        try {
            return InitialCluster.of(config);
        } catch (ConfigException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }

    private MemberIdentity arrive(InitialCluster cluster, boolean anew) throws StartupException {
        var disk = anew ? DiskIdentity.generate(environment) : DiskIdentity.of(environment, config.walDir());
        var arriving = new BootstrapOrJoin(cluster, new ClusterDirectoryClient(network), disk.disk(), !anew);
        arrival = arriving;
        var arrived = arriving.settle();
        if (anew) DataDir.setAside(config);
        disk.withIncarnation(arrived.history(), environment, config.walDir());
        return arrived.identity();
    }

    /** Why the member does not run yet. */
    private String obstacle() {
        var arriving = arrival;
        return arriving == null ? "the member is starting" : arriving.obstacle();
    }

    /** Loading a large store takes long. A member that joins meanwhile must learn of this history all the same. */
    private void tellHistory(WalMetadata owner) {
        var disk = DiskIdentity.read(environment.disk(), config.walDir());
        if (disk != null) starting = new Starting(owner.clusterId(), disk.incarnation());
    }

    private DescribeResponse beforeMember() {
        var arriving = arrival;
        return arriving == null ? starting : arriving.answer();
    }

    private void run(MemberIdentity identity) throws StartupException {
        // Before the member begins: its reason is known before the actor system, which ends with it, has ended.
        ready.thenAccept(member -> member.whenExited().thenAccept(end -> onEnded(end, member.failure())));
        system.tell(new Guardian.Begin(ComponentSettings.member(config, identity)));
        QuorumMonitor.start(system, () -> opened.getNow(null));
        MembershipMonitor.start(
                system, network, config, identity, () -> opened.getNow(null), new MembershipMonitor.Listener() {
                    @Override
                    public void onRemoved() {
                        end(NodeExit.REMOVED, REMOVED);
                    }

                    @Override
                    public void onTaken(RuntimeException reason) {
                        if (!ready.completeExceptionally(reason)) end(NodeExit.FAILED, StartupException.reason(reason));
                    }
                });
        var superseded = new StartupException("this member has bootstrapped a cluster that exists already");
        secondBootstrap.detected().whenComplete((marked, failure) -> ready.completeExceptionally(superseded));
        await(CompletableFuture.anyOf(opened, ready));
        var early = opened.join();
        metrics.show(early);
        listeners.show(early);
        ApiServer clients;
        try {
            clients = listeners.prepareClients(early);
        } finally {
            await(ready); // if the member has failed meanwhile, the operator needs that reason
        }
        await(secondBootstrap.idle()); // better to learn it before the first client writes
        if (secondBootstrap.detected().isDone()) throw superseded;
        MarkerFile.RESTORED.delete(environment, config.dataDir());
        if (config.founding().forceNew()) MarkerFile.SUPERSEDED.delete(environment, config.dataDir());
        prepareStop();
        program.beforeServing(this::stop);
        listeners.openClients(clients);
    }

    /** The new start reads the marker, and either rejoins the existing cluster or fails with advice for the operator. */
    private void restartIfSuperseded(NodeConfig given, Failpoints failpoints) {
        secondBootstrap.detected().whenComplete((marked, failure) -> {
            if (failure != null) end(NodeExit.FAILED, StartupException.reason(failure));
            else if (!stopping)
                restart.begin(() -> {
                    shutDown();
                    return start(given, failpoints, program);
                });
        });
    }

    /** This node, or the one that has replaced it. */
    private Node current() {
        return restart.successor().getNow(Optional.empty()).map(Node::current).orElse(this);
    }

    private <T> T await(CompletableFuture<T> stage) throws StartupException {
        try {
            return stage.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof MemberRemovedException) end(NodeExit.REMOVED, REMOVED);
            throw StartupException.because(e.getCause() == null ? e : e.getCause());
        } catch (InterruptedException e) {
            throw new StartupException("interrupted", e);
        }
    }

    private void prepareStop() {
        var shutdown = CoordinatedShutdown.get(system);
        shutdown.addTask(CoordinatedShutdown.PhaseServiceUnbind(), "listeners", this::stopListeners);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), "member", this::stopMember);
    }

    /** Returns when everything is durable and closed; safe to call more than once. */
    public void stop() {
        restart.cancel();
        shutDown();
    }

    private void shutDown() {
        stopping = true;
        log.atInfo()
                .addKeyValue("name", config.name())
                .addKeyValue("data-dir", config.dataDir())
                .addKeyValue(
                        "advertise-peer-urls", StartupLog.texts(config.places().advertisedPeers()))
                .addKeyValue(
                        "advertise-client-urls",
                        StartupLog.texts(config.places().advertisedClients()))
                .log("closing etcd server");
        var phases = CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.unknownReason());
        // The result of the last phase never completes if the dispatcher that would complete it has already stopped.
        CompletableFuture.anyOf(
                        phases.toCompletableFuture(), system.getWhenTerminated().toCompletableFuture())
                .join();
        lifetime.close().join();
        log.atInfo()
                .addKeyValue("name", config.name())
                .addKeyValue("data-dir", config.dataDir())
                .log("closed etcd server");
    }

    private CompletionStage<Done> stopListeners() {
        return listeners.close();
    }

    private CompletionStage<Done> stopMember() {
        return AskPattern.<Object, Done>ask(system, Member.Stop::new, MEMBER_STOP, system.scheduler());
    }

    private void onEnded(ExitReason end, @Nullable Throwable failure) {
        switch (end) {
            case STOPPED -> {} // asked for, or the actor system ends, which says so itself
            case REMOVED -> end(NodeExit.REMOVED, REMOVED);
            case FAILED ->
                end(NodeExit.FAILED, failure == null ? "the member failed" : StartupException.reason(failure));
        }
    }

    private void onTerminated() {
        if (ready.completeExceptionally(new StartupException("the member stopped while starting"))) return;
        if (!ready.isCompletedExceptionally()) end(NodeExit.FAILED, "the actor system has ended");
    }

    /** Ends the member after a failure or removal, unless it is ending already. */
    private void end(NodeExit exit, String reason) {
        if (stopping) return;
        stopping = true;
        program.ended(exit, reason);
        system.terminate();
    }

    /** Completed when the member has stopped for whatever reason, and its ports and files are free. Callbacks may block. */
    public CompletionStage<Void> terminated() {
        return lifetime.closed().thenCompose(closed -> restart.successor()).thenCompose(next -> next.map(
                        Node::terminated)
                .orElseGet(() -> CompletableFuture.completedFuture(null)));
    }

    /** The URLs at which clients reach this member, such as {@code http://HOST:PORT} or {@code unix://PATH}. */
    public List<String> clientUrls() {
        return current().listeners.clientUrls();
    }

    /** The running member. */
    public MemberApi member() {
        return current().ready.join();
    }

    /** Whether it leads, as far as it knows. */
    public boolean isLeader() {
        var node = current();
        var member = node.readyMember();
        return member != null && !node.stopping && member.status().isLeader();
    }
}
