package io.actd.simulation.cluster;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.bootstrap.ClusterDirectory;
import io.actd.actors.bootstrap.JoinMessage;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.member.Member;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.StorageSettings;
import io.actd.persistence.backend.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.raft.LogRollbackException;
import io.actd.simulation.scheduler.ObservedJournal;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.SimulatedSystem;
import io.actd.simulation.scheduler.VirtualProcess;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;

/**
 * A host that runs one member on one disk, one process after another. Each time a process ends, the host tells its
 * {@link Listener}, which may start the next.
 */
public final class Host {
    /** 2026-01-01, for ids and log lines. */
    private static final long EPOCH_MILLIS = 1_767_225_600_000L;

    private static final long WAL_SEGMENT_BYTES = 32 << 10;

    private static final StorageSettings STORAGE = new StorageSettings(
            (directory, environment) -> SplitBackend.open(
                    directory, path -> FileBackend.open(path, environment.disk()), environment.failpoints()),
            WAL_SEGMENT_BYTES);

    /** About the memory that is counted for a usual entry. */
    private static final long BYTES_OF_AN_ENTRY = 150;

    /** The longest time until a member ends after its disk has failed, if it is not paused. */
    private static final long MOMENT_NANOS = 3_000_000_000L;

    /** Time between two questions of a member without a leader whether it was replaced. */
    private static final long PLACE_NANOS = 3_000_000_000L;

    /** Thrown to leave the code of a process that dies inside it. */
    private static final class Died extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Died(String where) {
            super("the process died at " + where);
        }
    }

    /** The reason for the end of a process. */
    public enum ExitCause {
        /** {@code kill -9}: all written data are kept. */
        KILLED,
        /** Power loss: unsynced data may be lost. */
        POWER_LOST,
        /** The member stopped itself. */
        EXITED,
        /** A bit of its files was flipped, and the member rejected to start. */
        START_REJECTED
    }

    /** Hears of the events of a host: the start and the end of each process, and failures of the disk. */
    public interface Listener {
        void onMemberStart(Host host);

        /** The host has another disk, without the member's earlier votes and acknowledgements. */
        void onDiskReplaced(Host host);

        /** The reader that gets all batches which this host's next process recovers and writes. */
        ObservedJournal.Listener walListener(Host host);

        /** An operation of its disk failed. */
        void onDiskFailure(Host host, Operation operation, Path path);

        void onProcessExit(Host host, ExitCause cause, @Nullable Throwable reason);
    }

    /** One run of the member, from its start to its end. */
    private static final class Life {
        final VirtualProcess process;
        final Failpoints failpoints = new Failpoints();
        final CompletableFuture<MemberApi> opened = new CompletableFuture<>();
        final CompletableFuture<MemberApi> ready = new CompletableFuture<>();
        /** Set until the member has a log. */
        @Nullable
        BootstrappingProcess arriving;

        Life(VirtualProcess process) {
            this.process = process;
        }
    }

    /** The planned end of a process at a failpoint. */
    private record Trap(ExitCause cause, Runnable died) {}

    private final String name;
    private final SimulatedNetwork network;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final FaultyDisk disk;
    private final Listener owner;
    private final Set<Runnable> addExitHook = new LinkedHashSet<>();
    private final Map<String, Trap> traps = new HashMap<>();
    private final BootstrappingProcess.Peers others;
    /** The configuration from its command line. */
    private MemberConfig flags;

    private MemberConfig config;
    private boolean inService = true;
    private boolean allowExit;
    private boolean hasLostState;
    /** True once its disk has been away: only then can the member have been replaced without knowing it. */
    private boolean watchesPlace;

    private boolean takesAnyDisk;
    private boolean off;
    private boolean dropClientCalls;
    private long droppedCalls;
    private double setClockRate = 1;
    private long epochOffsetMillis;
    private int lives;
    private long failuresAtStart;
    private long errorsAtStart;
    private long diskErrorExits;
    private @Nullable Life life;

    /** @param neighbours the list of all hosts, which may still be filled */
    public Host(
            String name,
            MemberConfig config,
            SimulatedNetwork network,
            RunQueue queue,
            SplittableRandom random,
            Listener owner,
            List<Host> neighbours) {
        this.name = name;
        this.config = config;
        this.flags = config;
        this.others = new BootstrappingProcess.Peers() {
            @Override
            public List<Host> all() {
                return neighbours;
            }

            @Override
            public boolean canReach(Host from, Host to) {
                return network.isConnected(from.memberId(), to.memberId());
            }
        };
        this.network = network;
        this.queue = queue;
        this.random = random;
        this.owner = owner;
        this.disk =
                new FaultyDisk(name, queue, random, (operation, path) -> owner.onDiskFailure(this, operation, path));
    }

    public String name() {
        return name;
    }

    public MemberConfig config() {
        return config;
    }

    public FaultyDisk disk() {
        return disk;
    }

    public long memberId() {
        return config.self().getID();
    }

    /** True while a member runs, or will run, on this host. */
    public boolean isInService() {
        return inService;
    }

    /** Returns whether its process should be started again after its end. */
    public boolean shouldRun() {
        return inService && !off;
    }

    /** Forbids or allows starting the host. */
    public void setPoweredOff(boolean isOff) {
        off = isOff;
    }

    /** With {@code true}, all calls of clients to this host are lost. */
    public void dropClientCalls(boolean all) {
        dropClientCalls = all;
    }

    /** Whether a call arrives at this host. A lost call is counted. */
    public boolean acceptCall() {
        if (dropClientCalls) droppedCalls++;
        return !dropClientCalls;
    }

    /** The number of lost calls. */
    public long droppedCalls() {
        return droppedCalls;
    }

    /** Takes the host out of service until {@link #recommission}. */
    public void decommission() {
        inService = false;
    }

    /** The member is about to be removed, so it may end by itself. */
    public void allowExit() {
        allowExit = true;
    }

    /** Returns whether the member may end by itself. */
    public boolean isAllowedToExit() {
        return allowExit || !inService;
    }

    /** Gives the host an empty disk, and prepares it to join a cluster of these members with this id. */
    public void recommission(long id, List<io.actd.protocol.api.Member> members) {
        if (life != null) throw new IllegalStateException(name + " runs");
        config = joining(config, id, members);
        flags = joining(flags, id, flags.initialMembers());
        disk.replace();
        inService = true;
        allowExit = false;
    }

    /**
     * Ends the process, and replaces the disk by an empty one. Running the result ends the process again and brings the old disk
     * back.
     */
    public Runnable loseDisk(ExitCause cause) {
        stop(cause);
        var own = disk.currentImage();
        disk.replace();
        onDiskReplaced();
        return () -> {
            stop(cause);
            disk.restore(own);
            watchesPlace = true;
            onDiskReplaced();
        };
    }

    /** Copies the disk's current content. Running the result ends the process and resets the disk to this content. */
    public Runnable backUpDisk() {
        var image = disk.copyImage();
        return () -> {
            stop(ExitCause.KILLED);
            disk.restore(image);
            watchesPlace = true;
            onDiskReplaced();
        };
    }

    /**
     * Starts a second process with a copy of the disk, at another address. Null if there is nothing to copy.
     *
     * @return the process, which the caller must end before the simulation is over
     */
    public @Nullable VirtualProcess startClone() {
        if (life == null || !life.opened.isDone()) return null;
        var copied = new FaultyDisk(name + "'", queue, random.split(), (operation, path) -> {});
        copied.restore(disk.copyImage());
        var process = new VirtualProcess(name + "'", queue, setClockRate);
        var environment =
                new Environment(clock(process), copied.of(process), random.split(), new Failpoints(), memory());
        process.submit("start", () -> {
            var parts = new MemberDependencies(environment, STORAGE, network.sendOnly(process), MemberMetrics.NONE);
            var guardian = Member.create(restarted(environment), parts, api -> {}, new CompletableFuture<>());
            SimulatedSystem.create(process, guardian, ObservedJournal.NO_OP);
        });
        return process;
    }

    private void onDiskReplaced() {
        hasLostState = true;
        owner.onDiskReplaced(this);
    }

    /** True from the loss of the disk until the member is a voter again and knows a leader. */
    public boolean hasLostState() {
        if (hasLostState && isActiveVoter()) hasLostState = false;
        return hasLostState;
    }

    /** Returns whether the member that runs here is a voter and knows a leader. */
    public boolean isActiveVoter() {
        var api = api();
        return api != null
                && api.status().hasLeader()
                && api.state().membership().voters().contains(api.memberId());
    }

    /** Returns whether the member is in the initial cluster. */
    public boolean isInitialMember() {
        var urls = flags.self().getPeerURLsList();
        return flags.initialMembers().stream()
                .anyMatch(member -> member.getPeerURLsList().equals(urls));
    }

    /** How often a member stopped itself after an error of its disk, except for a full disk. */
    public long diskErrorExits() {
        return diskErrorExits;
    }

    /**
     * Returns whether the disk failed or was full since the last start, and this may be the reason for the member's end: it was only a
     * moment ago, or {@code reason} names it.
     */
    public boolean mayHaveFailedOnDisk(String reason) {
        if (disk.failures() == failuresAtStart) return false;
        return queue.now() - disk.lastFailureNanos() <= MOMENT_NANOS
                || reason.contains(DiskFaults.ERROR)
                || reason.contains(SimulatedDisk.FULL);
    }

    public boolean isRunning() {
        return life != null;
    }

    /** The current process, null if none runs. */
    public @Nullable VirtualProcess process() {
        return life == null ? null : life.process;
    }

    /** The API of the member, null while it does not serve. */
    public @Nullable MemberApi api() {
        var now = life;
        if (now == null || !now.ready.isDone() || now.ready.isCompletedExceptionally()) return null;
        return now.ready.join();
    }

    /** The response that the member gives at its peer port to a question about the cluster. */
    public DescribeResponse describe(long about) {
        return describe(about, 0);
    }

    /** @param replacement the new disk of a member that lost its disk, 0 for none */
    DescribeResponse describe(long about, long replacement) {
        var now = life;
        if (now == null) return JoinMessage.NotReady.INSTANCE;
        var member = now.opened.getNow(null);
        if (member == null) return now.arriving == null ? JoinMessage.NotReady.INSTANCE : now.arriving.response();
        if (replacement != 0)
            now.process.submit("api", () -> ClusterDirectory.registerDisk(member, about, replacement));
        return ClusterDirectory.response(member, api(), about, replacement, 0);
    }

    /** From the next start on its clock runs at this rate. */
    public void setClockRate(double rate) {
        setClockRate = rate;
    }

    /** The wall clock jumps; the monotonic one does not. */
    public void jumpWallClock(long millis) {
        epochOffsetMillis += millis;
    }

    static MemberConfig joining(MemberConfig before, long id, List<io.actd.protocol.api.Member> members) {
        return new MemberConfig(
                before.self().toBuilder().setID(id).build(),
                before.clusterId(),
                MemberConfig.Start.JOIN,
                members,
                before.dataDir(),
                before.walDir(),
                before.maxWals(),
                before.heartbeat(),
                before.electionTimeout(),
                before.preVote(),
                before.initialTickAdvance(),
                before.snapshotCount(),
                before.catchupEntries(),
                before.quotaBytes(),
                before.diskReserveBytes(),
                before.maxRequestBytes(),
                before.watchProgressInterval(),
                before.leaseCheckpointInterval(),
                before.compactionBatchLimit(),
                before.compactionPause(),
                before.autoCompaction(),
                before.reconfiguration(),
                before.serverVersion(),
                before.corruptionChecks());
    }

    /** Runs {@code action} when the current process ends, for any reason. */
    public void addExitHook(Runnable action) {
        addExitHook.add(action);
    }

    /** Takes an {@link #addExitHook} back. */
    public void removeExitHook(Runnable action) {
        addExitHook.remove(action);
    }

    /** From now on its member takes its place in the cluster with an empty disk, too. */
    public void ignoreDiskIdentity() {
        takesAnyDisk = true;
    }

    /** Starts a process. */
    public void start() {
        if (life != null) throw new IllegalStateException(name + " runs already");
        lives++;
        failuresAtStart = disk.failures();
        errorsAtStart = disk.ioErrors();
        var process = new VirtualProcess(name, queue, setClockRate);
        var born = new Life(process);
        life = born;
        traps.keySet().forEach(failpoint -> born.failpoints.arm(failpoint, place -> comesBy(process, place)));
        var environment = new Environment(clock(process), disk.of(process), random.split(), born.failpoints, memory());
        queue.trace().event(queue.now(), name, "starts for the " + lives + ". time");
        process.submit("start", () -> orEnd(born, () -> begin(born, environment)));
    }

    /** Starts the member. Without a log, the process first asks the others for its id. */
    private void begin(Life born, Environment environment) {
        if (Wal.exists(environment.disk(), flags.walDir())) {
            run(born, environment, restarted(environment));
            return;
        }
        var identity = DiskIdentity.of(environment, flags.walDir());
        var arriving = new BootstrappingProcess(
                this,
                flags,
                born.process,
                others,
                identity,
                takesAnyDisk,
                () -> beginsAnew(born),
                (member, history) -> orEnd(born, () -> {
                    identity.withIncarnation(history, environment, flags.walDir());
                    run(born, environment, member);
                }));
        born.arriving = arriving;
        arriving.query();
    }

    /** Takes the member's id from its log. If the log cannot be read, the member itself will refuse to start. */
    private MemberConfig restarted(Environment environment) {
        try {
            return joining(
                    flags, Wal.readMetadata(environment.disk(), flags.walDir()).memberId(), List.of());
        } catch (CorruptWalException unreadable) {
            return config;
        }
    }

    /** Runs a step before the actor system exists; if it fails, the process ends. */
    private void orEnd(Life which, Runnable step) {
        try {
            step.run();
        } catch (Died died) {
            // the end has already been handled
        } catch (UncheckedIOException e) {
            which.ready.completeExceptionally(e);
            exited(which);
        }
    }

    private void run(Life born, Environment environment, MemberConfig member) {
        config = member;
        owner.onMemberStart(this);
        if (watchesPlace) watchPlace(born);
        var parts = new MemberDependencies(environment, STORAGE, network.of(born.process), MemberMetrics.NONE);
        var guardian = Member.create(
                config,
                parts,
                api -> {
                    born.opened.complete(api);
                    disk.onFilesOpened();
                },
                born.ready);
        var system = SimulatedSystem.create(born.process, guardian, owner.walListener(this));
        // Runs on the thread that completes the future: its Java form would use a thread of the common pool.
        system.whenTerminated()
                .onComplete(
                        done -> {
                            exited(born);
                            return done;
                        },
                        ExecutionContext.fromExecutor(Runnable::run));
    }

    /** Allows only a little log in memory, so that peers often need entries from disk. */
    private MemoryBudgets memory() {
        return MemoryBudgets.ofHeap(1 << 30).withLimit(Budget.LOG, config.catchupEntries() * BYTES_OF_AN_ENTRY / 2);
    }

    private Clock clock(VirtualProcess process) {
        return new Clock() {
            @Override
            public long nanoTime() {
                return process.nanoTime();
            }

            @Override
            public long epochMillis() {
                return EPOCH_MILLIS + process.nanoTime() / 1_000_000 + epochOffsetMillis;
            }

            @Override
            public void schedule(Duration delay, Runnable task) {
                process.after(delay.toNanos(), "alarm", task);
            }
        };
    }

    /** Ends the process at once. False if none runs, or if a power loss has lost no data. */
    public boolean stop(ExitCause cause) {
        var now = life;
        if (now == null) return false;
        now.process.kill();
        boolean effect = true;
        if (cause == ExitCause.POWER_LOST) effect = disk.losePower();
        else disk.closeAll();
        onProcessExit(cause, null);
        return effect;
    }

    /** The next process that reaches this failpoint dies, even a later one; then {@code died} runs. */
    public void crashAt(String failpoint, ExitCause cause, Runnable died) {
        traps.put(failpoint, new Trap(cause, died));
        var now = life;
        if (now != null) now.failpoints.arm(failpoint, place -> comesBy(now.process, place));
    }

    /**
     * The process dies instead of the disk's operation with this number, counted from the empty disk; then {@code died} runs. If
     * the disk has already had more operations, this applies to the next empty disk.
     */
    public void crashInFirstStart(int operation, ExitCause cause, Runnable died) {
        disk.atOperation(operation, () -> {
            disk.atOperation(-1, () -> {});
            queue.trace().event(queue.now(), name, "dies at operation " + operation + " of an empty disk");
            died.run();
            stop(cause);
            throw new Died("operation " + operation);
        });
    }

    /** Takes back every {@link #crashAt} and {@link #crashInFirstStart}. */
    public void disarm() {
        traps.clear();
        disk.atOperation(-1, () -> {});
    }

    private void comesBy(VirtualProcess process, String failpoint) {
        if (process.isAlive()) {
            var trap = traps.remove(failpoint);
            if (trap == null) return;
            queue.trace().event(queue.now(), name, "dies at " + failpoint);
            trap.died().run();
            stop(trap.cause());
        }
        throw new Died(failpoint);
    }

    private void exited(Life which) {
        if (!which.process.isAlive()) return;
        which.process.kill();
        disk.closeAll();
        var failure = failure(which);
        if (which.opened.isDone() && isForMemoryLost(failure)) { // the operator repairs damage found earlier
            beginsAnew();
            return;
        }
        if (disk.ioErrors() > errorsAtStart) diskErrorExits++;
        boolean refused = disk.isCorrupt() && !which.opened.isDone() && !mayHaveFailedOnDisk(String.valueOf(failure));
        onProcessExit(refused ? ExitCause.START_REJECTED : ExitCause.EXITED, failure);
    }

    private static boolean isForMemoryLost(@Nullable Throwable failure) {
        for (var cause = failure; cause != null; cause = cause.getCause())
            if (cause instanceof LogRollbackException) return true;
        return false;
    }

    /** Continues with an empty disk, as the real process does. */
    private void beginsAnew() {
        disk.replace();
        onDiskReplaced();
        onProcessExit(ExitCause.KILLED, null);
    }

    private void beginsAnew(Life of) {
        of.process.kill();
        disk.closeAll();
        beginsAnew();
    }

    /** As the real process does: while the member knows no leader, it asks the others whether it was replaced. */
    private void watchPlace(Life of) {
        of.process.after(PLACE_NANOS, "place?", () -> {
            var api = of.opened.getNow(null);
            boolean isLed = api != null && api.status().hasLeader();
            if (!isLed && others.all().stream().anyMatch(this::saysReplaced)) {
                beginsAnew(of);
            } else {
                watchPlace(of);
            }
        });
    }

    private boolean saysReplaced(Host other) {
        var its = other.process();
        return other != this
                && its != null
                && !its.isPaused()
                && others.canReach(this, other)
                && others.canReach(other, this)
                && other.describe(memberId()) instanceof JoinMessage.Described described
                && described.isReplaced(config.self().getPeerURLsList());
    }

    private static @Nullable Throwable failure(Life of) {
        if (of.ready.isCompletedExceptionally()) return of.ready.exceptionNow();
        return of.ready.isDone() ? of.ready.join().failure() : null;
    }

    private void onProcessExit(ExitCause cause, @Nullable Throwable reason) {
        life = null;
        queue.trace().event(queue.now(), name, "ended: " + cause);
        var actions = List.copyOf(addExitHook);
        addExitHook.clear();
        actions.forEach(Runnable::run);
        owner.onProcessExit(this, cause, reason);
    }
}
