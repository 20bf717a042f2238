package io.actd.simulation.cluster;

import com.google.common.collect.Lists;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.bootstrap.ClusterInfoService;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.extensions.Extensions;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.standby.StandbyExtension;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.node.flag.UsageException;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.raft.LogRollbackException;
import io.actd.simulation.scheduler.ObservedJournal;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import io.actd.statemachine.restore.StoreReset;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A host that runs one member on one disk, one process after another. It starts and stops the process, swaps the disk,
 * and reports each exit to its {@link Listener}, which may restart it. What happens within a process is up to
 * {@link MemberInstance}.
 */
public final class Host {
    /** The maximum time from a disk failure to the member's exit, unless its process is paused. */
    private static final long MAX_EXIT_DELAY_NANOS = 3_000_000_000L;

    /** Why a process exited. */
    public enum ExitCause {
        /** {@code kill -9}: all written data is kept. */
        KILLED,
        /** Power loss: unsynced data may be lost, and the peers notice only silence. */
        POWER_LOST,
        /** The process ended in good order: it was told to stop, or it was removed from a managed cluster. */
        STOPPED,
        /** The member stopped itself. */
        EXITED,
        /** The member failed to start, because a bit in its files was flipped. */
        START_REJECTED
    }

    /** Observes the processes and the disk of a host. */
    public interface Listener {
        /** Called when a process knows its member id, before it starts the member. */
        default void onMemberStart(Host host) {}

        /** Called when the host gets another disk, which lacks the member's earlier votes and acknowledgements. */
        default void onDiskReplaced(Host host) {}

        /** Returns the listener for all batches that the starting member recovers and writes. */
        default ObservedJournal.Listener walListener(Host host) {
            return ObservedJournal.NO_OP;
        }

        /** Called for each event of the member. */
        default void onEvent(Host host, MemberEvent event) {}

        /** Called when an injected I/O error fails a disk operation. */
        default void onDiskFailure(Host host, Operation operation, Path path) {}

        /** Called after a process has exited; {@code reason} is the member's failure, if there was one. */
        default void onProcessExit(Host host, ExitCause cause, @Nullable Throwable reason) {}
    }

    /** The standby gets its simulated transport in {@link #runAsStandby}. */
    private static final FlagTable FLAG_TABLE = FlagTable.load(Extensions.ALL.stream()
            .filter(extension -> !(extension instanceof StandbyExtension))
            .toList());

    private final String name;
    private final @Nullable MembershipSettings managed;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final Listener listener;
    private final Peers peers;
    private final FaultyDisk disk;
    private final HostClock clock = new HostClock();
    private final ClientPort clientPort = new ClientPort();
    private FlagTable flagTable = FLAG_TABLE;
    private List<String> standbyFlags = List.of();
    private final CrashInjector crashes = new CrashInjector(this);

    /** The configuration on the command line; a replaced member runs with another id. */
    private MemberConfig flags;

    private MemberConfig config;
    private Addresses addresses;

    /** The members in the flags of a host that an operator has added; null for an initial member. */
    private @Nullable List<Member> addedTo;

    private @Nullable MemberInstance instance;
    private boolean superseded;
    private boolean inService = true;
    private boolean hasJoined;
    private boolean poweredOff;
    private boolean exitAllowed;
    private boolean lostState;
    private boolean ignoresDiskIdentity;
    private boolean smallBudgets;
    private boolean cachesRecords = true;

    /** Small by default, so that a transfer has several batches between which it can be interrupted. */
    private int snapshotChunkBytes = 256;

    private long failuresAtStart;
    private long ioErrorsAtStart;
    private long diskErrorExits;
    long startsFromCheckpoint;

    /**
     * Creates a stopped host with an empty disk, named after its member.
     *
     * @param managed the settings of managed membership in its flags; null for manual membership
     * @param hosts all hosts of the simulation; the caller may still add to the list
     */
    public Host(
            MemberConfig config,
            @Nullable MembershipSettings managed,
            SimulatedNetwork network,
            RunQueue queue,
            SplittableRandom random,
            Listener listener,
            List<Host> hosts) {
        this.name = config.self().getName();
        this.config = config;
        this.flags = config;
        this.managed = managed;
        var url = config.self().getPeerURLsList().stream().findFirst().orElse(Addresses.UNRESOLVABLE);
        this.addresses = new Addresses(url, url, null);
        this.queue = queue;
        this.random = random;
        this.listener = listener;
        this.peers = new Peers(this, hosts, network);
        this.disk =
                new FaultyDisk(name, queue, random, (operation, path) -> listener.onDiskFailure(this, operation, path));
    }

    /** The name of the host in the trace and in violations. */
    public String name() {
        return name;
    }

    /** The configuration of the member that runs, or last ran, here. */
    public MemberConfig config() {
        return config;
    }

    MemberConfig flags() {
        return flags;
    }

    /** The current member id; it changes when the member is replaced. */
    public long memberId() {
        return config.self().getID();
    }

    /** Identifies the host in network faults. In a managed cluster, where member ids change often, it is constant. */
    public long address() {
        return isManaged() ? flags.self().getID() : memberId();
    }

    /** The peer addresses of the host. */
    public Addresses addresses() {
        return addresses;
    }

    /** Changes the peer addresses of a host on which no process runs. */
    public void setAddresses(Addresses changed) {
        if (isRunning()) throw new IllegalStateException(name + " is running");
        addresses = changed;
    }

    @Nullable
    List<Member> addedTo() {
        return addedTo;
    }

    /** The zone of the host; empty if it has none. */
    public String zone() {
        return flags.reconfiguration().zone();
    }

    boolean isManaged() {
        return managed != null;
    }

    @Nullable
    MembershipSettings managed() {
        return managed;
    }

    /** Returns the command line from which the extensions of the next process are set up. */
    FlagValues extensionFlags() {
        if (managed == null) return isStandby() ? parse(standbyFlags) : new FlagValues(flagTable);
        return parse(List.of(
                "--name=" + name,
                "--initial-advertise-peer-urls=" + addresses.advertised(),
                "--initial-cluster-token=",
                "--initial-members=" + String.join(",", Lists.transform(flags.initialMembers(), Member::getName)),
                "--discovery-peer-urls=" + Addresses.UNRESOLVABLE, // Peers.discover stands in for DNS
                "--voters=" + managed.getVoters(),
                "--leader-zone=" + managed.getLeaderZone(),
                "--voter-grace-period=" + managed.getVoterGraceMillis() + "ms",
                "--replica-grace-period=" + managed.getReplicaGraceMillis() + "ms"));
    }

    private FlagValues parse(List<String> arguments) {
        try {
            return CommandLine.parse(flagTable, arguments);
        } catch (UsageException | ConfigException e) {
            throw new IllegalStateException(e);
        }
    }

    Peers peers() {
        return peers;
    }

    /** The disk, for injecting faults. */
    public FaultyDisk disk() {
        return disk;
    }

    /** The clock, for injecting drift and jumps. */
    public HostClock clock() {
        return clock;
    }

    /** The port to which clients connect. */
    public ClientPort clientPort() {
        return clientPort;
    }

    /** Injects crashes into the current process and later ones. */
    public CrashInjector crashes() {
        return crashes;
    }

    /** Returns how often a member on this host has loaded its key index from a checkpoint. */
    public long startsFromCheckpoint() {
        return startsFromCheckpoint;
    }

    void onEvent(MemberEvent event) {
        listener.onEvent(this, event);
    }

    void trace(String event) {
        queue.trace().event(queue.now(), name, event);
    }

    // ---- membership

    /** Returns whether a member runs, or will run, on this host. */
    public boolean isInService() {
        return inService;
    }

    /** Takes the host out of service until {@link #recommission}. */
    public void decommission() {
        inService = false;
    }

    /** Gives the stopped host an empty disk, and configures it to join a cluster of these members with this id. */
    public void recommission(long id, List<Member> members) {
        if (isRunning()) throw new IllegalStateException(name + " is running");
        config = rejoinAs(config, id, members);
        flags = rejoinAs(flags, id, flags.initialMembers());
        addedTo = members.stream()
                .map(member ->
                        member.getID() == id ? member.toBuilder().setName(name).build() : member)
                .toList();
        disk.replace();
        inService = true;
        hasJoined = false;
        exitAllowed = false;
    }

    /** Starts a host that is out of service with the disk and the flags that it has. */
    public void returnToService() {
        inService = true;
        if (shouldRun() && !isRunning()) start();
    }

    /** Returns whether the member serves and considers itself the leader. */
    public boolean isLeader() {
        var api = api();
        return api != null && api.status().isLeader();
    }

    /** Records that the member is about to be removed, so that its exit is expected. */
    public void allowExit() {
        exitAllowed = true;
    }

    /** Returns whether the member is being removed, or has been. */
    public boolean isAllowedToExit() {
        return exitAllowed || !inService;
    }

    /** Returns whether the member has yet to complete its first start, for which it needs other members. */
    public boolean isJoining() {
        return inService && !hasJoined && (instance == null || !instance.hasOpenedFiles());
    }

    /** Returns whether the member is a voter and knows a leader. */
    public boolean isActiveVoter() {
        var api = api();
        return api != null
                && api.status().hasLeader()
                && api.state().membership().voters().contains(api.memberId());
    }

    /** Returns whether the host's peer URL is in the initial cluster. */
    public boolean isInitialMember() {
        var urls = flags.self().getPeerURLsList();
        return flags.initialMembers().stream()
                .anyMatch(member -> member.getPeerURLsList().equals(urls));
    }

    // ---- the process

    /** Returns whether a process exists, even a paused one. */
    public boolean isRunning() {
        return instance != null;
    }

    /** Returns whether the process should be restarted after it exits. */
    public boolean shouldRun() {
        return inService && !poweredOff;
    }

    /** Prevents or allows restarts; it does not stop a running process. */
    public void setPoweredOff(boolean poweredOff) {
        this.poweredOff = poweredOff;
    }

    @Nullable
    MemberInstance instance() {
        return instance;
    }

    /** Returns the current process; null if none runs. */
    public @Nullable VirtualProcess process() {
        return instance == null ? null : instance.process();
    }

    /** Returns the member's API; null while it is not serving. */
    public @Nullable MemberApi api() {
        return instance == null ? null : instance.api();
    }

    /** Returns the member's API even before it serves; null until it has opened its files. */
    public @Nullable MemberApi openedApi() {
        return instance == null ? null : instance.openedApi();
    }

    /** Returns what clients call; null while the member is not serving. */
    public @Nullable SimulatedServer server() {
        return instance == null ? null : instance.server();
    }

    /** Gives later processes so little memory for calls, proposals and responses that they shed load. */
    public void useSmallBudgets() {
        smallBudgets = true;
    }

    /** Makes later processes read every value from the disk, so that requests and entries meet its damage. */
    public void disableRecordCache() {
        cachesRecords = false;
    }

    boolean cachesRecords() {
        return cachesRecords;
    }

    /** Sets the size of the chunks in which later processes send snapshots. */
    public void setSnapshotChunkBytes(int bytes) {
        snapshotChunkBytes = bytes;
    }

    int snapshotChunkBytes() {
        return snapshotChunkBytes;
    }

    /** Starts later processes with an empty list of extensions. */
    public void omitExtensions() {
        flagTable = FlagTable.load(List.of());
    }

    /**
     * Starts later processes with the standby as their only extension. The membership must be manual.
     *
     * @param flags must include {@code --standby-of}
     * @param transport connects the current process to the source
     */
    public void runAsStandby(List<String> flags, Supplier<SourceTransport> transport) {
        standbyFlags = flags;
        flagTable = FlagTable.load(List.of(
                new StandbyExtension(given -> transport.get(), new StoreReset(engine -> MemberInstance::openBackend))));
    }

    /** Starts later processes with the standby's extension too, which has a fenced source refuse reads. */
    public void runAsSource() {
        flagTable = FlagTable.load(Extensions.ALL);
    }

    boolean isStandby() {
        return !standbyFlags.isEmpty();
    }

    /** Returns whether the member is expected to shed load. */
    public boolean hasSmallBudgets() {
        return smallBudgets;
    }

    /**
     * Returns what the peer port would respond to a request about this member. It is not ready unless the member can
     * describe its cluster.
     */
    public ClusterInfoResponse describe(long memberId) {
        var opened = openedApi();
        if (opened == null) return ClusterInfoResponse.getDefaultInstance();
        var request = ClusterInfoRequest.newBuilder().setAbout(memberId).build();
        return ClusterInfoService.describe(opened, api() != null, request).build();
    }

    /** Returns whether the member serves, and reports that the next step of a rollout is safe. */
    public boolean isReady() {
        return api() != null && instance != null && instance.isReady();
    }

    /** Stops a member that has bootstrapped a cluster that exists already. Its next start joins that cluster. */
    void onSuperseded() {
        superseded = true;
        stop(ExitCause.STOPPED);
    }

    /** Returns whether a member on this host has ever stopped because its cluster was a duplicate. */
    public boolean wasSuperseded() {
        return superseded;
    }

    /** Restarts the process, which then asks a managed cluster for a new member id. */
    void rejoin() {
        stop(ExitCause.STOPPED);
        if (shouldRun()) start(MemberInstance.Mode.REJOIN);
    }

    /** Starts a process; none may be running. */
    public void start() {
        start(MemberInstance.Mode.NORMAL);
    }

    /** Starts a process with {@code --force-new-cluster}; none may be running. */
    public void startAsNewCluster() {
        start(MemberInstance.Mode.FORCE_NEW_CLUSTER);
    }

    private void start(MemberInstance.Mode mode) {
        if (isRunning()) throw new IllegalStateException(name + " is already running");
        disk.beforeStart();
        failuresAtStart = disk.failures();
        ioErrorsAtStart = disk.ioErrors();
        instance = newInstance(name, disk);
        crashes.arm(instance);
        trace("starts");
        instance.start(mode);
    }

    /**
     * Starts a second process with a copy of the disk, at another address. The copy of a cluster's only voter is a
     * quorum by itself, so no protocol can keep it from electing itself.
     *
     * @return the process, which the caller must kill before the simulation ends; null if there is nothing to copy, or
     *     if the member may be the only voter
     */
    public @Nullable VirtualProcess startClone() {
        if (instance == null || !instance.hasOpenedFiles() || instance.mayBeOnlyVoter()) return null;
        var copy = new FaultyDisk(name + "'", queue, random.split(), (operation, path) -> {});
        copy.restore(disk.copyImage());
        var clone = newInstance(name + "'", copy);
        clone.startAsClone();
        return clone.process();
    }

    private MemberInstance newInstance(String processName, FaultyDisk processDisk) {
        var process = new VirtualProcess(processName, queue, clock.rate());
        return new MemberInstance(this, peers, process, processDisk, random.split());
    }

    /** Kills the process. Returns false if none runs, or if a power loss has lost no data. */
    public boolean stop(ExitCause cause) {
        if (instance == null) return false;
        instance.process().kill();
        boolean effective = true;
        if (cause == ExitCause.POWER_LOST) effective = disk.losePower();
        else disk.closeAll();
        onProcessExit(cause, null);
        return effective;
    }

    /** Sends {@code SIGTERM}. Returns false, and does nothing, unless the member serves. */
    public boolean stopGracefully() {
        return instance != null && instance.stopGracefully();
    }

    /** Returns whether the process is stopping gracefully. */
    public boolean isStopping() {
        return instance != null && instance.isStopping();
    }

    /** Adopts the configuration with which the member starts, and returns the listener for its WAL. */
    ObservedJournal.Listener onMemberStart(MemberConfig started) {
        config = started;
        peers.network().locate(memberId(), address());
        if (isManaged()) lostState = false;
        listener.onMemberStart(this);
        return listener.walListener(this);
    }

    /** Handles a member that has stopped itself, or failed to start. */
    void onMemberExit(MemberInstance exited) {
        if (!exited.process().isAlive()) return;
        var failure = exited.failure();
        if (isManaged() && exited.wasRemoved()) {
            rejoin();
            return;
        }
        if (failure == null && exited.isStopping()) {
            stop(ExitCause.STOPPED);
            return;
        }
        if (exited.hasOpenedFiles() && isLogRollback(failure)) { // corruption found earlier is left to the operator
            discardData();
            return;
        }
        exited.process().kill();
        disk.closeAll();
        if (hasHadIoErrors()) diskErrorExits++;
        boolean rejected =
                disk.isCorrupt() && !exited.hasOpenedFiles() && !mayHaveFailedOnDisk(String.valueOf(failure));
        onProcessExit(rejected ? ExitCause.START_REJECTED : ExitCause.EXITED, failure);
    }

    private static boolean isLogRollback(@Nullable Throwable failure) {
        for (var cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof LogRollbackException) return true;
        }
        return false;
    }

    private void onProcessExit(ExitCause cause, @Nullable Throwable reason) {
        hasJoined = !isJoining();
        if (instance != null && cause != ExitCause.POWER_LOST) peers.network().close(memberId(), instance.process());
        instance = null;
        trace("exited: " + cause);
        clientPort.breakConnections();
        listener.onProcessExit(this, cause, reason);
    }

    // ---- the disk

    /**
     * Stops the process and swaps in an empty disk. Returns an action that stops it again and swaps the old disk back.
     */
    public Runnable loseDisk(ExitCause cause) {
        stop(cause);
        var original = disk.currentImage();
        disk.replace();
        onDiskReplaced();
        return () -> restoreDisk(original, cause);
    }

    /** Copies the disk's content. Returns an action that kills the process and rolls the disk back to that content. */
    public Runnable backUpDisk() {
        var backup = disk.copyImage();
        return () -> restoreDisk(backup, ExitCause.KILLED);
    }

    private void restoreDisk(FaultyDisk.Image image, ExitCause cause) {
        stop(cause);
        disk.restore(image);
        onDiskReplaced();
    }

    /** Ends the running process and empties the disk, as a production process does when it must rejoin. */
    void discardData() {
        Objects.requireNonNull(instance).process().kill();
        disk.closeAll();
        disk.replace();
        onDiskReplaced();
        onProcessExit(ExitCause.KILLED, null);
    }

    private void onDiskReplaced() {
        lostState = true;
        listener.onDiskReplaced(this);
    }

    /**
     * Returns true from the loss of the disk until the member is a voter again and knows a leader, or has rejoined a
     * managed cluster.
     */
    public boolean hasLostState() {
        if (lostState && isActiveVoter()) lostState = false;
        return lostState;
    }

    /** Injects a bug: from now on the member keeps its id even on an empty disk. */
    public void ignoreDiskIdentity() {
        ignoresDiskIdentity = true;
    }

    boolean ignoresDiskIdentity() {
        return ignoresDiskIdentity;
    }

    /** Returns whether a random I/O error has hit the current process. */
    public boolean hasHadIoErrors() {
        return disk.ioErrors() > ioErrorsAtStart;
    }

    /** Returns how often the member exited after an I/O error; a full disk does not count. */
    public long diskErrorExits() {
        return diskErrorExits;
    }

    /**
     * Returns whether a disk error or a full disk since the last start can explain a failure of the member: it was only
     * a moment ago, or {@code reason} names it.
     */
    public boolean mayHaveFailedOnDisk(String reason) {
        if (disk.failures() == failuresAtStart) return false;
        return queue.now() - disk.lastFailureNanos() <= MAX_EXIT_DELAY_NANOS
                || reason.contains(DiskFaults.ERROR)
                || reason.contains(SimulatedDisk.FULL);
    }

    private static MemberConfig rejoinAs(MemberConfig before, long id, List<Member> members) {
        return before.withIdentity(
                before.self().toBuilder().setID(id).build(), before.clusterId(), MemberConfig.Start.JOIN, members);
    }
}
