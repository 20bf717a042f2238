package io.actd.simulation.cluster;

import io.actd.actors.Member;
import io.actd.actors.api.Ask;
import io.actd.actors.api.LogMemory;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.bootstrap.StartDriver;
import io.actd.actors.bootstrap.StartMode;
import io.actd.actors.bootstrap.StartRejectedException;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.StorageSettings;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.NodeStatus;
import io.actd.extensions.api.OpenedMember;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.raft.Entry;
import io.actd.simulation.scheduler.ObservedJournal;
import io.actd.simulation.scheduler.SimulatedSystem;
import io.actd.simulation.scheduler.VirtualProcess;
import io.actd.statemachine.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;

/**
 * One run of a member, from the start of its process to its exit. It does what {@code node} does in production: it
 * starts the actor system, and acts on the cause with which the member exits.
 */
final class MemberInstance implements ObservedJournal.Listener {
    private static final long WAL_SEGMENT_BYTES = 32 << 10;

    /** Small, so that the workload's records fill several files. */
    private static final BlobBackend.Sizes BLOBS = new BlobBackend.Sizes(24, 2048, 8192);

    /** Roughly what a typical entry counts against the memory budget. */
    private static final long ENTRY_BYTES = 150;

    /** Limits that a few concurrent calls reach. A streamed range then has one key in each chunk. */
    private static final long SMALL_BUDGET_BYTES = 2 << 10;

    private static final long SMALL_PROPOSALS_BYTES = 8 << 10;

    /** How the process uses the files on its disk. */
    enum Mode {
        NORMAL,
        /** It gives up its member, and joins under a new ID. */
        REJOIN,
        FORCE_NEW_CLUSTER
    }

    private final Host host;
    private final Peers peers;
    private final VirtualProcess process;
    private final Environment environment;
    private final CompletableFuture<MemberApi> opened = new CompletableFuture<>();
    private final CompletableFuture<MemberApi> ready = new CompletableFuture<>();
    private CompletableFuture<SimulatedServer> server = new CompletableFuture<>();

    private final CompletableFuture<Member.Exited> exited = new CompletableFuture<>();
    private ObservedJournal.Listener walListener = ObservedJournal.NO_OP;
    private ServiceStatus status = ServiceStatus.INITIAL;
    private boolean hasServed;
    private @Nullable Throwable failure;

    private @Nullable ActorSystem<Member.Command> actors;
    private boolean stopping;
    private long lastConfChangeIndex;

    MemberInstance(Host host, Peers peers, VirtualProcess process, FaultyDisk disk, SplittableRandom random) {
        this.host = host;
        this.peers = peers;
        this.process = process;
        // Keeps only a short log in memory, so that lagging peers often need entries from disk.
        var memory = MemoryBudgets.ofHeap(1 << 30)
                .withLimit(LogMemory.ENTRIES, host.config().catchupEntries() * ENTRY_BYTES / 2);
        if (random.nextBoolean()) memory = memory.withLimit(StateMachine.REPLACED_INDEX, 0);
        if (!host.cachesRecords()) memory = memory.withLimit(MvccStore.CACHE, 0);
        if (host.hasSmallBudgets()) {
            memory = memory.withLimit(Budget.REQUESTS, SMALL_BUDGET_BYTES)
                    .withLimit(Budget.REPLIES, SMALL_BUDGET_BYTES)
                    .withLimit(LogMemory.PROPOSALS, SMALL_PROPOSALS_BYTES);
        }
        this.environment =
                new Environment(host.clock().of(process), disk.of(process), random, new Failpoints(), memory);
    }

    private StorageSettings storage() {
        return new StorageSettings(
                (directory, same) -> new SerializedBackend(openBackend(directory, environment), process),
                WAL_SEGMENT_BYTES,
                host.snapshotChunkBytes());
    }

    static Backend openBackend(Path directory, Environment environment) {
        return SplitBackend.open(directory, path -> FileBackend.open(path, environment.disk()), environment, BLOBS);
    }

    VirtualProcess process() {
        return process;
    }

    Failpoints failpoints() {
        return environment.failpoints();
    }

    /** Returns whether the member has opened its WAL and its store. */
    boolean hasOpenedFiles() {
        return opened.isDone();
    }

    /** Returns the member's API; null while it is not serving. */
    @Nullable
    MemberApi api() {
        return ready.getNow(null);
    }

    @Nullable
    MemberApi openedApi() {
        return opened.getNow(null);
    }

    boolean isStopping() {
        return stopping;
    }

    /** Takes the two steps of a graceful stop. Returns false unless the member serves. */
    boolean stopGracefully() {
        var system = actors;
        if (system == null || api() == null || stopping) return false;
        stopping = true;
        Behavior<Done> stopper = Behaviors.receiveMessage(prepared -> {
            system.tell(new Member.Stop());
            return Behaviors.stopped();
        });
        try {
            system.tell(new Member.PrepareStop(system.systemActorOf(stopper, "stopper", Props.empty())));
            return true;
        } catch (IllegalStateException alreadyTerminating) {
            return false;
        }
    }

    /** Returns what clients call; null while the member is not serving. */
    @Nullable
    SimulatedServer server() {
        return api() == null ? null : server.getNow(null);
    }

    /** Returns why the member failed; null if it has not. */
    @Nullable
    Throwable failure() {
        return failure instanceof MemberRemovedException && ready.isDone() ? null : failure;
    }

    /** Answers the request of another process. */
    CompletionStage<ClusterInfoResponse> onRequest(ClusterInfoRequest request) {
        var system = Objects.requireNonNull(actors);
        if (exited.isDone()) return new CompletableFuture<>();
        return Ask.ask(
                system,
                replyTo -> new Member.ToStartDriver(new StartDriver.Request(request, replyTo)),
                Duration.ofMinutes(1),
                system.scheduler());
    }

    boolean isListening() {
        return actors != null;
    }

    boolean isReady() {
        return hasServed && status.notReadyReason().isEmpty();
    }

    boolean wasRemoved() {
        var member = openedApi();
        return member != null
                && (failure instanceof MemberRemovedException
                        || member.state().members().wasRemoved(member.memberId()));
    }

    void start(Mode mode) {
        process.submit("start", () -> {
            try {
                run(mode);
            } catch (CrashInjector.CrashException crash) {
                // the host has already handled the exit
            } catch (UncheckedIOException e) {
                onExited(e);
            }
        });
    }

    private StartMode startMode(Mode mode) {
        var flags = host.flags();
        if (mode == Mode.REJOIN
                || MarkerFile.SUPERSEDED
                        .read(environment.disk(), flags.dataDir())
                        .isPresent()) {
            return new StartMode.Rejoin(List.of());
        }
        return Wal.exists(environment.disk(), flags.walDir())
                ? new StartMode.Restart(readWal())
                : new StartMode.First();
    }

    /** Starts the member at an address that its peers do not know. The host is not notified of anything. */
    void startAsClone() {
        process.submit("start", () -> {
            var dependencies = new MemberDependencies(
                    environment,
                    storage(),
                    peers.network().sendOnly(process),
                    MemberMetrics.NONE,
                    setUpExtensions().forMember());
            SimulatedSystem.create(
                    process,
                    Member.create(configOf(readWal(), MemberConfig.Start.JOIN), dependencies, null, report -> {}),
                    ObservedJournal.NO_OP);
        });
    }

    /** Reads the IDs from the WAL. If the WAL is unreadable, the member itself will fail to start. */
    private WalMetadata readWal() {
        try {
            return Wal.readMetadata(environment.disk(), host.flags().walDir());
        } catch (CorruptWalException unreadable) {
            return new WalMetadata(host.memberId(), host.config().clusterId());
        }
    }

    private MemberConfig configOf(WalMetadata wal, MemberConfig.Start how) {
        var flags = host.flags();
        return flags.withIdentity(
                flags.self().toBuilder().setID(wal.memberId()).build(), wal.clusterId(), how, List.of());
    }

    private void run(Mode mode) {
        boolean forced = mode == Mode.FORCE_NEW_CLUSTER;
        var start = new SimulatedStart(host, process, environment, forced);
        var settings = new StartDriver.Settings(start.flags, startMode(mode), start);
        var config = settings.mode() instanceof StartMode.Restart(var wal)
                ? configOf(wal, forced ? MemberConfig.Start.FORCE_NEW_CLUSTER : MemberConfig.Start.JOIN)
                : host.flags();
        var extensions = setUpExtensions();
        extensions.addMemberListener(host::onEvent);
        if (host.isStandby()) extensions.starting(host.flags());
        var dependencies = new MemberDependencies(
                environment,
                storage(),
                peers.network().of(process, host.addresses().listen()),
                MemberMetrics.NONE,
                extensions.forMember());
        var guardian = Member.create(config, dependencies, settings, this::onReport);
        var system = SimulatedSystem.create(process, guardian, this);
        actors = system;
        server = (host.isStandby() ? opened : ready)
                .thenCombine(
                        SimulatedSystem.materializer(system),
                        (api, streams) -> new SimulatedServer(
                                process, streams, api, config.electionTimeout(), extensions.forApi()));
        if (host.isStandby()) {
            server.thenAccept(started -> process.submit("opened", () -> startStandby(extensions, started)));
        }
        // Runs on the thread that completes the future; the Java API would use a thread of the common pool.
        system.whenTerminated()
                .onComplete(
                        done -> {
                            exited.thenAccept(last -> onExited(last.cause()));
                            return done;
                        },
                        ExecutionContext.fromExecutor(Runnable::run));
    }

    /** The tasks of the other extensions need threads and sockets, so only a standby's are run. */
    private void startStandby(MemberSetup extensions, SimulatedServer started) {
        var member = new OpenedMember(
                Objects.requireNonNull(actors),
                host.config(),
                opened.join(),
                started.processor(),
                false,
                () -> new NodeStatus(0, 0, List.of(), List.of()),
                reason -> process.submit("reopen", () -> {
                    host.stop(Host.ExitCause.STOPPED);
                    host.start();
                }));
        try {
            extensions.opened(member);
        } catch (IOException e) {
            onExited(e);
        }
    }

    private MemberSetup setUpExtensions() {
        var flags = host.extensionFlags();
        return MemberSetup.of(flags.extensions(), flags, new MetricRegistry(), environment);
    }

    @Override
    public void onRecovered(WalBatch batch) {
        recordConfChanges(batch);
        walListener.onRecovered(batch);
    }

    @Override
    public void onWrite(WalBatch batch) {
        recordConfChanges(batch);
        walListener.onWrite(batch);
    }

    private void recordConfChanges(WalBatch batch) {
        for (var entry : batch.entries()) {
            if (entry.type() == Entry.Type.CONF_CHANGE) lastConfChangeIndex = entry.index();
        }
    }

    /** Returns whether this member is the only voter, or could become that by a change that is in its log. */
    boolean mayBeOnlyVoter() {
        var state = opened.join().state();
        int pendingChanges = lastConfChangeIndex > state.appliedIndex() ? 1 : 0;
        return state.membership().voters().size() - pendingChanges <= 1;
    }

    private void onReport(Member.Report report) {
        if (!process.isAlive()) return;
        switch (report) {
            case Member.Opening(var config) -> walListener = host.onMemberStart(config);
            case Member.Opened member -> onOpened(member.api());
            case Member.Failing() -> {}
            case Member.StatusChanged changed -> {
                status = changed.status();
                hasServed |= status.phase() == Phase.SERVING;
                if (status.caughtUp()) ready.complete(opened.join());
            }
            case Member.Exited last -> exited.complete(last);
        }
    }

    private void onExited(@Nullable Throwable cause) {
        if (!process.isAlive()) return;
        if (cause instanceof StartRejectedException rejected) onRejected(rejected);
        else exit(cause);
    }

    private void exit(@Nullable Throwable cause) {
        failure = cause;
        host.onMemberExit(this);
    }

    private void onRejected(StartRejectedException rejected) {
        host.trace(String.valueOf(rejected.getMessage()));
        switch (rejected.kind()) {
            case SUPERSEDED -> host.onSuperseded();
            case REMOVED -> {
                if (!host.isManaged()) {
                    exit(new MemberRemovedException());
                } else {
                    host.decommission();
                    host.stop(Host.ExitCause.STOPPED);
                }
            }
            case REPLACED, DISK_USED -> {
                if (host.isManaged()) host.rejoin();
                else host.discardData();
            }
            case REJECTED -> {
                // As in etcd, an added member exits if it reaches only members that lag, and is started again.
                if (host.addedTo() != null && host.isJoining()) host.stop(Host.ExitCause.STOPPED);
                else exit(rejected);
            }
        }
    }

    private void onOpened(MemberApi api) {
        opened.complete(api);
        var store = api.state().store();
        if (store.checkpoint().wasLoaded()) host.startsFromCheckpoint++;
        host.disk().onFilesOpened();
    }
}
