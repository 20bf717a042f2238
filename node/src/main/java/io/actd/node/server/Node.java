package io.actd.node.server;

import io.actd.actors.Member;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.bootstrap.StartProtocol;
import io.actd.actors.member.ExitReason;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.MemberReplacedException;
import io.actd.actors.member.StorageSettings;
import io.actd.actors.peer.PeerConfig;
import io.actd.actors.peer.PekkoCluster;
import io.actd.actors.peer.TcpNetwork;
import io.actd.extensions.MemberSetup;
import io.actd.extensions.OpenedMember;
import io.actd.extensions.Url;
import io.actd.grpc.ApiServer;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.NodeConfig;
import io.actd.node.log.LogLevels;
import io.actd.node.metrics.NodeMetrics;
import io.actd.node.tls.PeerTls;
import io.actd.persistence.backend.BackendFactory;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.MarkerFile;
import io.actd.raft.LogRollbackException;
import io.actd.requests.RequestProcessor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running member with its actor system and listeners. Starts them in the order of spec OP-30, and stops them in this
 * order: report not ready, transfer leadership, drain the clients, close the metrics ports, stop the member.
 */
public final class Node {
    private static final Logger log = LoggerFactory.getLogger(Node.class);
    private static final Duration MEMBER_STOP_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(10);

    private static final String REMOVED = String.valueOf(new MemberRemovedException().getMessage());

    private final NodeConfig config;
    private final HostProcess host;
    private final ShutdownThread shutdownThread;
    private final Environment environment;
    private final CompletableFuture<MemberApi> opened = new CompletableFuture<>();
    private final CompletableFuture<MemberApi> ready = new CompletableFuture<>();
    /** Completes when a member that joins by itself has to do so again. */
    private final CompletableFuture<RejoinException> mustRejoin = new CompletableFuture<>();

    private final NodeMetrics metrics;
    private final MemberSetup extensions;
    private final PekkoCluster cluster;
    private final TcpNetwork network;
    private final ActorSystem<Object> system;

    private final Listeners listeners;
    private final StartHost startHost;
    private final StartDriver start;
    private final NodeRestarter restarter;

    private volatile boolean stopping;
    private volatile @Nullable String lastProgress;

    private volatile @Nullable RequestProcessor processor;

    Node(NodeConfig config, Security security, Failpoints failpoints, HostProcess host, ShutdownThread shutdownThread)
            throws StartupException {
        var clock = host.clock();
        var random =
                new SplittableRandom(clock.nanoTime() ^ ProcessHandle.current().pid() << 40);
        this.config = config;
        this.host = host;
        this.shutdownThread = shutdownThread;
        var memory = host.scratchMemory().orElseGet(() -> {
            shutdownThread.onClose(MemoryBudgets::leaveProcess);
            return MemoryBudgets.ofProcess();
        });
        this.environment = new Environment(clock, new SystemDisk(), random, failpoints, memory, this::onProgress);
        this.metrics = new NodeMetrics(config);
        shutdownThread.onClose(metrics::close);
        try {
            this.extensions =
                    MemberSetup.of(config.flags().extensions(), config.flags(), metrics.registry(), environment);
        } catch (UncheckedIOException e) {
            throw StartupException.because(e);
        }
        shutdownThread.onClose(extensions::closed);
        var tls = new PeerTls(
                () -> security.peersOrOpen(config),
                () -> Security.memberHosts(config, opened.getNow(null)),
                security.peerSecret());
        var systems = new ActorSystemFactory(config, host, tls, this::isReady);
        this.cluster = systems.cluster();
        this.network = new TcpNetwork(metrics.peers(), environment, tls, cluster, this::onOtherIncarnation);
        this.startHost = new StartHost(config, network, host, memory);
        this.start = new StartDriver(InitialCluster.startFlags(config), config.member(), environment, startHost);
        shutdownThread.onClose(startHost::close);
        shutdownThread.onClose(network::close);
        shutdownThread.onClose(cluster::close);
        this.system = systems.create(Guardian.create(this::member), PeerConfig.withoutCluster());
        this.listeners = new Listeners(system, config, metrics, security, extensions.forApi());
        this.restarter = new NodeRestarter(host, this::shutDown);
    }

    private void watchSystem() throws StartupException {
        shutdownThread.onClose(this::onTerminated);
        system.getWhenTerminated().thenRun(shutdownThread::close);
        // After a fatal error in one of Pekko's own actors the system may never terminate, but its shutdown times out.
        var shutdown = CoordinatedShutdown.get(system);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "lifetime", () -> {
            shutdown.runAll(CoordinatedShutdown.unknownReason())
                    .whenComplete((done, timeout) -> shutdownThread.close());
            return CompletableFuture.completedFuture(Done.getInstance());
        });
        if (shutdown.getShutdownReason().isPresent()) throw new StartupException("the member stopped while starting");
    }

    private void onOtherIncarnation(List<String> peerUrls) {
        var member = opened.getNow(null);
        if (member != null) member.listener().onEvent(new MemberEvent.OtherIncarnationSeen(peerUrls));
        start.onContacted(peerUrls);
    }

    private void onProgress(String line) {
        log.info(LogLevels.PROGRESS, line);
        lastProgress = line;
    }

    /** Returns why the member has not opened its store yet. */
    private String waitReason() {
        var progress = lastProgress;
        return progress == null ? start.notReadyReason() : progress;
    }

    private CompletionStage<Boolean> isReady() {
        return listeners.isReady();
    }

    private Behavior<Member.Command> member(MemberConfig memberConfig) {
        var storage = StorageSettings.DEFAULT.withEngine(BackendFactory.of(config.backend()));
        var dependencies = new MemberDependencies(
                environment, storage, host.network(network), metrics.member(), extensions.forMember());
        return Member.create(memberConfig, dependencies, opened::complete, ready);
    }

    /** Opens the peer ports, on which the start protocol answers other processes. */
    private void beginStartProtocol(StartMode mode) throws StartupException {
        startHost.stopped.whenComplete((stop, failure) -> {
            if (failure == null) onStartProtocolStopped(stop);
            else fail(failure);
        });
        startHost.superseded.thenRun(
                () -> failStart(new StartupException("this member has bootstrapped a cluster that exists already")));
        opened.thenAccept(member -> {
            start.onOpened(member);
            ready.thenRun(start::onCaughtUp);
        });
        switch (mode) {
            case StartMode.Restart(var wal) -> start.restart(wal);
            case StartMode.First() -> start.start();
            case StartMode.Rejoin(var formerPeerUrls) -> start.rejoin(formerPeerUrls);
        }
        try {
            network.listen(Url.texts(config.urls().peers()), start::onRequest);
        } catch (IOException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
        startHost.listening.complete(null);
    }

    private void onStartProtocolStopped(StartProtocol.Stop stop) {
        boolean rejoins = config.bootstrap().autoJoin().isPresent();
        var reason = stop.reason();
        switch (stop.cause()) {
            case REJECTED -> fail(new StartupException(reason));
            case REPLACED -> fail(new MemberReplacedException());
            case DISK_USED -> fail(rejoins ? new RejoinException(reason, List.of()) : new LogRollbackException(reason));
            case REMOVED -> {
                if (!opened.isDone()) fail(new StartupException(reason, new MemberRemovedException()));
                else if (rejoins) onRemoved();
                else exitAsRemoved();
            }
        }
    }

    private void exitAsRemoved() {
        log.atError().addKeyValue("error", REMOVED).log("server error");
        log.atWarn().addKeyValue("data-dir", config.dataDir()).log("data-dir used by this member must be removed");
        exit(NodeExit.REMOVED, REMOVED);
    }

    /** Fails the start, or terminates the node if it has started. */
    private void fail(Throwable reason) {
        if (!failStart(reason)) exit(NodeExit.FAILED, StartupException.reason(reason));
    }

    /** Returns false if it is too late, because the member may serve clients. */
    private boolean failStart(Throwable reason) {
        startHost.accepted.completeExceptionally(reason);
        ready.completeExceptionally(reason);
        return startHost.serving.completeExceptionally(reason);
    }

    /** Returns null until the member is ready. */
    private @Nullable MemberApi readyMember() {
        return ready.isCompletedExceptionally() ? null : ready.getNow(null);
    }

    /**
     * Starts a member and blocks until it serves clients. If its disk has lost data, the member rejoins its cluster
     * with an empty disk. If it later learns that it has bootstrapped a cluster that already exists, it restarts within
     * this process.
     *
     * @throws StartupException if it cannot be started; whatever was started is stopped again
     */
    public static Node start(NodeConfig config, Failpoints failpoints, HostProcess host) throws StartupException {
        return new NodeLauncher(failpoints, host).launch(config);
    }

    /**
     * Opens the ports and starts the member. Blocks until it serves clients.
     *
     * @param relaunch starts a replacement node if this one turns out to be a duplicate bootstrap
     * @param rejoin starts a replacement node if this one has to join again under a new ID
     */
    void startUp(StartMode mode, Callable<Node> relaunch, Function<RejoinException, Callable<Node>> rejoin)
            throws StartupException {
        try {
            watchSystem();
            listeners.openMetrics(this::waitReason); // before anything slow, so that liveness probes pass
            new EtcdDataDirConverter(config, environment).convertIfNeeded();
            beginStartProtocol(mode);
            listeners.openManagement(cluster);
            var memberConfig = mode instanceof StartMode.Restart(var wal)
                    ? config.restarted(wal.memberId(), wal.clusterId())
                    : config.accepted(await(startHost.accepted));
            StartupLog.write(config, memberConfig, mode instanceof StartMode.Restart);
            try {
                run(memberConfig, mode instanceof StartMode.Restart);
            } catch (RuntimeException e) {
                // A member that has failed terminates the actor system, and its own failure decides whether it rejoins.
                if (ready.isCompletedExceptionally()) await(ready);
                throw e;
            }
            // The new start reads the marker, and either rejoins the existing cluster or fails with advice for the
            // operator.
            startHost.superseded.thenRun(() -> restart(relaunch));
            mustRejoin.thenAccept(cause -> restart(rejoin.apply(cause)));
        } catch (Throwable e) { // Pekko also throws checked exceptions that it does not declare
            abort();
            if (restarter.isCancelled()) throw StartupException.stopped();
            if (mustRejoin.isDone()) throw StartupException.because(mustRejoin.join());
            throw e;
        }
    }

    /**
     * Terminates the actor system after a failed start, so that files and ports can be reused. Waits at most
     * {@link #ABORT_TIMEOUT}.
     */
    private void abort() {
        stopping = true;
        system.terminate();
        try {
            system.getWhenTerminated().toCompletableFuture().get(ABORT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            log.atWarn().setCause(e).log("actor system did not terminate after a failed start");
        }
    }

    private void run(MemberConfig memberConfig, boolean restart) throws StartupException {
        // Registered before the member starts, so that its exit reason is reported before the actor system terminates.
        ready.thenAccept(member -> member.whenExited().thenAccept(exit -> onMemberExit(exit, member.failure())));
        system.tell(new Guardian.Start(memberConfig));
        await(CompletableFuture.anyOf(opened, ready));
        var openedMember = opened.join();
        metrics.bind(openedMember);
        var processor = listeners.bindMember(openedMember);
        this.processor = processor;
        var forExtensions = new OpenedMember(
                system, memberConfig, openedMember, processor, restart, () -> readyMember() != null, listeners::status);
        runStartTasks(extensions::opened, forExtensions);
        ApiServer clients;
        try {
            clients = listeners.prepareClients(processor);
            addShutdownTasks(openedMember, clients);
            host.beforeServing(restarter::stop);
            startHost.stoppable.complete(null);
            listeners.serveStatusWithoutLeader(clients, openedMember, ready);
        } finally {
            await(ready); // if the member has failed meanwhile, report that failure instead
        }
        await(startHost.serving);
        MarkerFile.RESTORED.delete(environment, config.dataDir());
        if (config.bootstrap().forceNew()) MarkerFile.SUPERSEDED.delete(environment, config.dataDir());
        runStartTasks(extensions::serving, forExtensions);
        listeners.openClients(clients);
    }

    private void runStartTasks(MemberSetup.StartTask tasks, OpenedMember member) throws StartupException {
        try {
            tasks.run(member);
        } catch (IOException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }

    public RequestProcessor processor() {
        return Objects.requireNonNull(current().processor);
    }

    /** Returns the object that an extension of the running member has offered. */
    public <T> Optional<T> find(Class<T> type) {
        return current().extensions.find(type);
    }

    private void restart(Callable<Node> launch) {
        if (!stopping) restarter.begin(launch);
    }

    /** Exits, or joins again. A member that is starting leaves that decision to the leader, because its own state may be old. */
    private void onRemoved() {
        var member = opened.getNow(null);
        var autoJoin = config.bootstrap().autoJoin();
        if (member == null || autoJoin.isEmpty()) {
            exit(NodeExit.REMOVED, REMOVED);
            return;
        }
        var message = readyMember() == null
                ? Optional.<String>empty()
                : autoJoin.get().exitMessage(member);
        if (message.isPresent()) {
            exit(NodeExit.REMOVED, message.get());
            return;
        }
        var cause = new RejoinException(
                "the cluster has removed this member",
                member.state().members().all().stream()
                        .flatMap(each -> each.getPeerURLsList().stream())
                        .toList());
        mustRejoin.complete(cause);
        failStart(cause);
    }

    /** This node, or the one that has replaced it. */
    private Node current() {
        return restarter.successor().getNow(Optional.empty()).map(Node::current).orElse(this);
    }

    private <T> T await(CompletableFuture<T> stage) throws StartupException {
        try {
            return stage.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof MemberRemovedException) onRemoved();
            if (e.getCause() instanceof StartupException failure) throw failure;
            throw StartupException.because(e.getCause() == null ? e : e.getCause());
        } catch (InterruptedException e) {
            throw new StartupException("interrupted", e);
        }
    }

    private void addShutdownTasks(MemberApi member, ApiServer clients) {
        var shutdown = CoordinatedShutdown.get(system);
        shutdown.addTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), "leadership", () -> {
            boolean started = listeners.isServing() || startHost.hasBegunWarmUp();
            listeners.reportNotReady(clients);
            return started
                    ? ask(member, Member.PrepareStop::new)
                    : CompletableFuture.completedFuture(Done.getInstance());
        });
        shutdown.addTask(
                CoordinatedShutdown.PhaseServiceUnbind(), "clients", () -> listeners.closeClients(member, clients));
        shutdown.addTask(CoordinatedShutdown.PhaseServiceStop(), "metrics", listeners::closeMetrics);
        shutdown.addTask(
                CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), "member", () -> ask(member, Member.Stop::new));
    }

    /** Shuts down gracefully, and blocks until everything is flushed and closed. Idempotent. */
    public void stop() {
        restarter.stop();
    }

    private void shutDown() {
        stopping = true;
        startHost.onShutdown();
        log.atInfo()
                .addKeyValue("name", config.name())
                .addKeyValue("data-dir", config.dataDir())
                .addKeyValue("advertise-peer-urls", Url.texts(config.urls().advertisedPeers()))
                .addKeyValue("advertise-client-urls", Url.texts(config.urls().advertisedClients()))
                .log("closing etcd server");
        var phases = CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.unknownReason());
        // The result of the last phase never completes if the dispatcher that would complete it has already stopped.
        CompletableFuture.anyOf(
                        phases.toCompletableFuture(), system.getWhenTerminated().toCompletableFuture())
                .join();
        shutdownThread.close().join();
        log.atInfo()
                .addKeyValue("name", config.name())
                .addKeyValue("data-dir", config.dataDir())
                .log("closed etcd server");
    }

    /** Also completes when the member exits, because a member that has failed does not reply. */
    private CompletionStage<Done> ask(
            MemberApi member, org.apache.pekko.japi.function.Function<ActorRef<Done>, Object> message) {
        return AskPattern.ask(system, message, MEMBER_STOP_TIMEOUT, system.scheduler())
                .applyToEither(member.whenExited().thenApply(exit -> Done.getInstance()), done -> done);
    }

    private void onMemberExit(ExitReason exit, @Nullable Throwable failure) {
        switch (exit) {
            case STOPPED -> {} // requested, or reported by onTerminated
            case REMOVED -> onRemoved();
            case FAILED ->
                exit(NodeExit.FAILED, failure == null ? "the member failed" : StartupException.reason(failure));
        }
    }

    private void onTerminated() {
        if (ready.completeExceptionally(new StartupException("the member stopped while starting"))) return;
        if (!ready.isCompletedExceptionally()) exit(NodeExit.FAILED, "the actor system has terminated");
    }

    /** Terminates the node after a failure or removal, unless it is already stopping. */
    private void exit(NodeExit exit, String reason) {
        if (stopping || mustRejoin.isDone()) return;
        stopping = true;
        host.onExit(exit, reason);
        system.terminate();
    }

    /**
     * Completes when the member has stopped, for any reason, and has released its ports and files. Callbacks may block.
     */
    public CompletionStage<Void> terminated() {
        return shutdownThread
                .closed()
                .thenCompose(closed -> restarter.successor())
                .thenCompose(
                        next -> next.map(Node::terminated).orElseGet(() -> CompletableFuture.completedFuture(null)));
    }

    /** Returns the bound client URLs, such as {@code http://HOST:PORT} or {@code unix://PATH}. */
    public List<String> clientUrls() {
        return current().listeners.clientUrls();
    }

    public MemberApi member() {
        return current().ready.join();
    }

    /** Returns whether this member believes it is the leader. */
    public boolean isLeader() {
        var node = current();
        var member = node.readyMember();
        return member != null && !node.stopping && member.status().isLeader();
    }
}
