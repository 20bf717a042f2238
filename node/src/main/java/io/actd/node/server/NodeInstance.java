package io.actd.node.server;

import io.actd.actors.Member;
import io.actd.actors.api.Ask;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.bootstrap.StartMode;
import io.actd.actors.bootstrap.StartProtocol;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.StorageSettings;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.actd.actors.peer.transport.PeerPages;
import io.actd.actors.peer.transport.TcpNetwork;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.OpenedMember;
import io.actd.extensions.api.TerminalText;
import io.actd.extensions.api.Url;
import io.actd.grpc.ApiServer;
import io.actd.node.config.InitialClusterFlags;
import io.actd.node.config.NodeConfig;
import io.actd.node.metrics.NodeMetrics;
import io.actd.node.tls.PeerTls;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.MarkerFile;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.requests.MemberInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a member, with its private actor system and its listeners. The {@link NodeSupervisor} calls the steps of
 * the start in the order of spec OP-30. Pekko's coordinated shutdown runs those of the stop: report not ready, transfer
 * the leadership, drain the clients, close the metrics ports, and stop the member. The methods block.
 */
final class NodeInstance {
    private static final Logger log = LoggerFactory.getLogger(NodeInstance.class);
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(60);

    /**
     * A member that has been without a leader for this many election timeouts opens its client ports for the status.
     */
    private static final int LEADERLESS_ELECTION_TIMEOUTS = 3;

    /** What exists once the member has opened its files. */
    private record Opened(OpenedMember member, ApiServer clients) {}

    private record Start(Behavior<Member.Command> member) {}

    final MemberSetup extensions;
    private final NodeConfig config;
    private final StartMode mode;
    private final HostProcess host;
    private final Environment environment;
    private final NodeMetrics metrics;
    private final PekkoCluster cluster;
    private final TcpNetwork network;
    private final ActorSystem<Object> system;
    private final Listeners listeners;
    private final CompletableFuture<Member.Exited> exited = new CompletableFuture<>();
    private volatile ServiceStatus status = ServiceStatus.INITIAL;
    private volatile @Nullable String lastProgress;
    private volatile @Nullable MemberApi api;
    private volatile @Nullable Opened opened;
    private volatile CompletionStage<?> clientsAborted = CompletableFuture.completedFuture(null);
    private Duration leaderless = Duration.ZERO;

    /**
     * Builds the metrics, the extensions, the peer network and the actor system for one start of the member.
     *
     * @param onClose receives the actions that release this instance, which must run in reverse order, also if this
     *     constructor fails
     */
    NodeInstance(StartPlan plan, Failpoints failpoints, HostProcess host, Consumer<Runnable> onClose)
            throws StartupException {
        var clock = host.clock();
        // Members in one JVM can read the same time. With the same seed, each would take the other for itself.
        var random = new SplittableRandom(new SecureRandom().nextLong());
        var security = plan.security();
        this.config = plan.config();
        this.mode = plan.mode();
        this.host = host;
        var memory = MemoryBudgets.ofProcess();
        onClose.accept(MemoryBudgets::leaveProcess);
        this.environment = new Environment(clock, new SystemDisk(), random, failpoints, memory, this::onProgress);
        this.metrics = NodeMetrics.create(config);
        onClose.accept(metrics::close);
        try {
            this.extensions =
                    MemberSetup.of(config.flags().extensions(), config.flags(), metrics.registry(), environment);
        } catch (UncheckedIOException e) {
            throw StartupException.because(e);
        }
        onClose.accept(extensions::closed);
        var tls = new PeerTls(
                () -> security.peersOrOpen(config), () -> Security.memberHosts(config, api), security.peerSecret());
        var systems = new ActorSystemFactory(config, host, tls, this::isReady);
        this.cluster = systems.cluster();
        onClose.accept(cluster::close);
        this.network = new TcpNetwork(metrics.peers(), environment, tls, cluster, this::onOtherIncarnation);
        onClose.accept(network::close);
        this.system = systems.create(guardian(), PekkoConfig.withoutCluster());
        onClose.accept(this::shutDown);
        this.listeners = new Listeners(system, config, metrics, security, extensions.forApi(), () -> status);
    }

    /**
     * Returns the guardian, which becomes the {@link Member} only after the data directory is prepared. It keeps the
     * requests that arrive between the opening of the peer ports and {@link Start}.
     */
    private static Behavior<Object> guardian() {
        return Behaviors.withStash(
                Integer.MAX_VALUE,
                early -> Behaviors.receiveMessage(message -> {
                    if (message instanceof Start(var member)) return early.unstashAll(member.unsafeCast());
                    early.stash(message);
                    return Behaviors.same();
                }));
    }

    /**
     * Opens the ports for health checks and peers, and starts the member. Its last report is always
     * {@link Member.Exited}.
     */
    void start(Consumer<Member.Report> reports) throws StartupException {
        listeners.openMetrics(this::waitReason); // before anything slow, so that liveness probes pass
        addShutdownTask(CoordinatedShutdown.PhaseServiceStop(), listeners::closeMetrics);
        new EtcdDataDirConverter(config, environment).convertIfNeeded();
        listeners.openManagement();
        try {
            extensions.starting(config.withoutIds());
            network.listen(Url.texts(config.urls().peers()), this::peerPages, this::onPeerRequest);
        } catch (IOException | UncheckedIOException e) {
            throw StartupException.because(e);
        }
        var blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        var storage = StorageSettings.DEFAULT.withEngine(BackendFactory.of(config.backend()));
        var member = Member.create(
                mode instanceof StartMode.Restart(var wal)
                        ? config.restarted(wal.memberId(), wal.clusterId())
                        : config.withoutIds(),
                new MemberDependencies(
                        environment, storage, host.network(network), metrics.member(), extensions.forMember()),
                new StartDriver.Settings(
                        InitialClusterFlags.startFlags(config), mode, new StartHost(config, network, blocking)),
                report -> onReport(report, reports));
        // A process takes a while to exit, during which its connections would accept calls and lose them.
        exited.thenAccept(last -> clientsAborted.thenRun(() -> reports.accept(last)));
        system.getWhenTerminated().thenRun(() -> exited.complete(new Member.Exited(null)));
        addShutdownTask(CoordinatedShutdown.PhaseBeforeServiceUnbind(), this::prepareStop);
        addShutdownTask(CoordinatedShutdown.PhaseServiceUnbind(), this::closeClients);
        addShutdownTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate(), this::stopMember);
        system.tell(new Start(member));
    }

    /** Records a report, and passes it on unless the member has exited. Runs on the member's thread. */
    private void onReport(Member.Report report, Consumer<Member.Report> reports) {
        switch (report) {
            case Member.Opening(var member) -> StartupLog.write(config, member, mode instanceof StartMode.Restart);
            case Member.Opened member -> api = member.api();
            case Member.StatusChanged changed -> status = changed.status();
            case Member.Failing() -> clientsAborted = listeners.abortClients();
            case Member.Exited last -> exited.complete(last);
        }
        if (!exited.isDone()) reports.accept(report);
    }

    /** Prepares the client ports while the member catches up. */
    void onOpened(Member.Opened report, Runnable beforeServing, Consumer<String> reopen) throws IOException {
        var processor = listeners.bindMember(report.api(), cluster);
        var member = new OpenedMember(
                system,
                report.config(),
                report.api(),
                processor,
                mode instanceof StartMode.Restart,
                () -> listeners.status(extensions),
                reopen);
        extensions.opened(member);
        opened = new Opened(member, listeners.prepareClients(processor));
        beforeServing.run();
    }

    /**
     * Opens the client ports for the status if the member has been without a leader for so long that an operator may
     * have to act. Returns true if it must be called again after a heartbeat interval.
     */
    boolean checkLeader() throws StartupException {
        if (status.caughtUp()) return false;
        var member = member().api();
        // A member that has not applied its own addition may not know the users either, and would admit anybody.
        boolean joined = member.state().members().find(member.memberId()) != null;
        leaderless = joined && !member.status().hasLeader()
                ? leaderless.plus(config.member().heartbeat())
                : Duration.ZERO;
        if (leaderless.dividedBy(config.member().electionTimeout()) < LEADERLESS_ELECTION_TIMEOUTS) return true;
        listeners.openStatus(Objects.requireNonNull(opened).clients());
        return false;
    }

    /** Opens the client ports, and returns their URLs. */
    List<String> serve() throws StartupException, IOException {
        MarkerFile.RESTORED.delete(environment, config.dataDir());
        if (config.bootstrap().forceNew()) MarkerFile.SUPERSEDED.delete(environment, config.dataDir());
        extensions.serving(member());
        listeners.openClients(Objects.requireNonNull(opened).clients());
        return listeners.clientUrls();
    }

    OpenedMember member() {
        return Objects.requireNonNull(opened).member();
    }

    /** Returns the member, or null until it has opened its files. */
    @Nullable
    MemberApi api() {
        return api;
    }

    ServiceStatus status() {
        return status;
    }

    private CompletionStage<ClusterInfoResponse> onPeerRequest(ClusterInfoRequest request) {
        return Ask.ask(
                system,
                replyTo -> new Member.ToStartDriver(new StartDriver.Request(request, replyTo)),
                ASK_TIMEOUT,
                system.scheduler());
    }

    private Optional<PeerPages.Content> peerPages() {
        return Optional.ofNullable(api)
                .filter(member -> !member.state().members().all().isEmpty())
                .map(member -> new PeerPages.Content(
                        member.clusterId(),
                        member.state().members().toJson(),
                        MemberInfo.of(member).versionJson(ServerVersion.ETCD)));
    }

    private void onOtherIncarnation(List<String> peerUrls) {
        var member = api;
        if (member != null) member.listener().onEvent(new MemberEvent.OtherIncarnationSeen(peerUrls));
        system.tell(new Member.ToStartDriver(new StartDriver.Step(new StartProtocol.Contacted(peerUrls))));
    }

    private void onProgress(String line) {
        log.info("{}", line, TerminalText.SHOWN);
        lastProgress = line;
    }

    /** Returns why the member has not opened its store yet. */
    private String waitReason() {
        var reason = Objects.requireNonNullElse(lastProgress, status.notReadyReason());
        return reason.isEmpty() ? "the member is starting" : reason;
    }

    private CompletionStage<Boolean> isReady() {
        return listeners.isReady();
    }

    // ---- stopping

    private void addShutdownTask(String phase, Supplier<CompletionStage<?>> task) {
        CoordinatedShutdown.get(system)
                .addTask(phase, "member", () -> task.get().thenApply(result -> Done.getInstance()));
    }

    private CompletionStage<?> prepareStop() {
        // After a fatal error in one of Pekko's own actors the system may never terminate, but its shutdown times out.
        runShutdownPhases().whenComplete((done, timeout) -> exited.complete(new Member.Exited(null)));
        if (opened != null) opened.clients().announceShutdown();
        return CompletableFuture.anyOf(
                exited, Ask.<Object, Done>ask(system, Member.PrepareStop::new, ASK_TIMEOUT, system.scheduler()));
    }

    private CompletionStage<Done> closeClients() {
        if (opened == null) return CompletableFuture.completedFuture(Done.getInstance());
        return listeners.closeClients(member().api(), opened.clients());
    }

    private CompletionStage<?> stopMember() {
        system.tell(new Member.Stop());
        return exited;
    }

    private CompletableFuture<Done> runShutdownPhases() {
        return CoordinatedShutdown.get(system)
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture();
    }

    private void shutDown() {
        // The result of the last phase never completes if the dispatcher that would complete it has already stopped.
        CompletableFuture.anyOf(runShutdownPhases(), system.getWhenTerminated().toCompletableFuture())
                .join();
    }
}
